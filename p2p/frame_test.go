package p2p

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"runtime"
	"testing"
	"testing/iotest"

	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/stretchr/testify/require"
)

func free(int) error { return nil }

func frame(n uint32, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, n), payload...)
}

func TestFrames(t *testing.T) {
	for _, size := range []int{1, 4095, 4096, 4097, 70_000} {
		payload := bytes.Repeat([]byte{7}, size)
		var data bytes.Buffer
		require.NoError(t, wire.WriteFrame(&data, payload, 70_000))
		if data.Len() != 4+size {
			t.Errorf("%d bytes make a frame of %d", size, data.Len())
		}
		data.WriteString("trailing")
		for _, r := range []io.Reader{bytes.NewReader(data.Bytes()), iotest.OneByteReader(bytes.NewReader(data.Bytes()))} {
			if got, err := wire.ReadFrame(r, 70_000, free); err != nil || !bytes.Equal(got, payload) {
				t.Errorf("reading a frame of %d bytes: %d bytes, %v", size, len(got), err)
			}
		}
	}
	if err := wire.WriteFrame(io.Discard, nil, 10); err == nil {
		t.Error("an empty frame is written")
	}
	if err := wire.WriteFrame(io.Discard, make([]byte, 11), 10); err == nil {
		t.Error("a frame above the limit is written")
	}
}

func TestReadFrameRefuses(t *testing.T) {
	full := errors.New("no memory")
	for _, c := range []struct {
		name    string
		wire    []byte
		reserve func(int) error
		want    error
	}{
		{"length 0", frame(0, nil), free, wire.ErrMalformed},
		{"length above the limit", frame(101, make([]byte, 101)), free, wire.ErrMalformed},
		{"length of 4 GiB", frame(1<<32-1, nil), free, wire.ErrMalformed},
		{"no memory", frame(100, make([]byte, 100)), func(int) error { return full }, full},
		{"nothing", nil, free, io.EOF},
		{"half a length", []byte{0, 0}, free, io.ErrUnexpectedEOF},
		{"half a payload", frame(100, make([]byte, 50)), free, io.ErrUnexpectedEOF},
		{"no payload", frame(100, nil), free, io.ErrUnexpectedEOF},
	} {
		if _, err := wire.ReadFrame(bytes.NewReader(c.wire), 100, c.reserve); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// The reader's memory depends on the data that has arrived, not on the announced size.
func TestReadFrameMemory(t *testing.T) {
	const rounds = 100
	for _, c := range []struct{ announced, arrived, most int }{
		{1 << 20, 1, 16 << 10},
		{1 << 20, 16 << 10, 100 << 10},
		{65 << 10, 65 << 10, 110 << 10},
	} {
		data := frame(uint32(c.announced), make([]byte, c.arrived))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range rounds {
			_, err := wire.ReadFrame(bytes.NewReader(data), 1<<20, free)
			require.Equal(t, c.arrived == c.announced, err == nil, err)
		}
		runtime.ReadMemStats(&after)
		if n := int(after.TotalAlloc-before.TotalAlloc) / rounds; n > c.most {
			t.Errorf("reading %d bytes of a frame of %d allocates %d bytes, want at most %d", c.arrived, c.announced, n, c.most)
		}
	}
}

func FuzzReadFrame(f *testing.F) {
	f.Add(frame(3, []byte("abc")))
	f.Add(frame(0, nil))
	f.Add(frame(5000, make([]byte, 5000)))
	f.Add([]byte{0xff})
	f.Fuzz(func(t *testing.T, data []byte) {
		payload, err := wire.ReadFrame(bytes.NewReader(data), 8<<10, free)
		if err != nil {
			return
		}
		var back bytes.Buffer
		if err := wire.WriteFrame(&back, payload, 8<<10); err != nil || !bytes.HasPrefix(data, back.Bytes()) {
			t.Errorf("a frame of %d bytes does not survive a round trip: %v", len(payload), err)
		}
	})
}

func TestSplitList(t *testing.T) {
	list := wire.Encode([]uint64{1, 2, 300})
	values, err := wire.SplitList("list", list, 3)
	if err != nil || len(values) != 3 || !bytes.Equal(values[2], []byte{0x82, 1, 44}) {
		t.Errorf("values %x, %v", values, err)
	}
	for name, c := range map[string]struct {
		data  []byte
		limit int
	}{
		"too many":    {list, 2},
		"a string":    {wire.Encode("text"), 3},
		"trailing":    {append(bytes.Clone(list), 0x80), 3},
		"truncated":   {list[:len(list)-1], 3},
		"nothing":     {nil, 3},
		"bad element": {[]byte{0xc2, 0x81, 0x01}, 3}, // 1 as a string of one byte
	} {
		if _, err := wire.SplitList("list", c.data, c.limit); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: %v, want errFrame", name, err)
		}
	}
}
