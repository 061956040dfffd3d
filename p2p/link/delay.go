package link

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"time"

	manet "github.com/multiformats/go-multiaddr/net"
)

// inFlight is how many writes a connection has on the way before the next one waits. A
// write has at most 64 KiB.
const inFlight = 1024

// distant is a connection on which everything takes a while, both ways. Reads come one
// after another.
type delayedConn struct {
	manet.Conn
	oneWay time.Duration

	out, in   chan packet
	rest      packet // that has arrived and was not read to its end
	arrival   *Alarm
	departure *Alarm

	closing sync.Once
	closed  chan struct{}
}

// packet is what one write or read brought.
type packet struct {
	data []byte
	at   time.Time // of its arrival
	err  error     // that came behind the data
}

func newDelayedConn(c manet.Conn, oneWay time.Duration) (*delayedConn, error) {
	d := &delayedConn{Conn: c, oneWay: oneWay, out: make(chan packet, inFlight), in: make(chan packet, inFlight), closed: make(chan struct{})}
	var err error
	if d.arrival, err = NewAlarm(); err != nil {
		return nil, err
	}
	if d.departure, err = NewAlarm(); err != nil {
		return nil, errors.Join(err, d.arrival.Close())
	}
	go d.send()
	go d.receive()
	return d, nil
}

// Write implements [net.Conn]. It does not wait for the way.
func (d *delayedConn) Write(p []byte) (int, error) {
	select {
	case d.out <- packet{data: bytes.Clone(p), at: time.Now().Add(d.oneWay)}:
		return len(p), nil
	case <-d.closed:
		return 0, net.ErrClosed
	}
}

// send writes what has come so far. After an error the connection is of no use.
func (d *delayedConn) send() {
	for {
		select {
		case p := <-d.out:
			if d.departure.Wait(p.at) == nil {
				if _, err := d.Conn.Write(p.data); err == nil {
					continue
				}
			}
			_ = d.Close() // whoever reads is told
			return
		case <-d.closed:
			return
		}
	}
}

// receive takes in what the other end wrote.
func (d *delayedConn) receive() {
	buffer := make([]byte, 64<<10)
	for {
		n, err := d.Conn.Read(buffer)
		select {
		case d.in <- packet{bytes.Clone(buffer[:n]), time.Now().Add(d.oneWay), err}:
		case <-d.closed:
			return
		}
		if err != nil {
			return
		}
	}
}

// Read implements [net.Conn].
func (d *delayedConn) Read(p []byte) (int, error) {
	for len(d.rest.data) == 0 {
		if d.rest.err != nil {
			return 0, d.rest.err
		}
		select {
		case d.rest = <-d.in:
			if err := d.arrival.Wait(d.rest.at); err != nil {
				return 0, net.ErrClosed
			}
		case <-d.closed:
			return 0, net.ErrClosed
		}
	}
	n := copy(p, d.rest.data)
	d.rest.data = d.rest.data[n:]
	return n, nil
}

// Close implements [net.Conn]. What is on the way is lost.
func (d *delayedConn) Close() (err error) {
	d.closing.Do(func() {
		close(d.closed)
		err = errors.Join(d.Conn.Close(), d.arrival.Close(), d.departure.Close())
	})
	return err
}
