package link

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"time"

	manet "github.com/multiformats/go-multiaddr/net"
)

// inFlight is the number of delayed writes that a connection buffers before Write blocks. A write has at most 64 KiB.
const inFlight = 1024

// delayedConn delays a connection's data in both directions. It does not support concurrent reads.
type delayedConn struct {
	manet.Conn
	oneWay time.Duration

	out, in   chan packet
	rest      packet // unread remainder of the last packet
	arrival   *Alarm
	departure *Alarm

	closing sync.Once
	closed  chan struct{}
}

// packet is the data of one write or read.
type packet struct {
	data []byte
	at   time.Time // delivery time
	err  error     // error that follows the data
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

// Write implements [net.Conn]. It returns before the delay has passed.
func (d *delayedConn) Write(p []byte) (int, error) {
	select {
	case d.out <- packet{data: bytes.Clone(p), at: time.Now().Add(d.oneWay)}:
		return len(p), nil
	case <-d.closed:
		return 0, net.ErrClosed
	}
}

// send writes each packet at its delivery time. It closes the connection after an error.
func (d *delayedConn) send() {
	for {
		select {
		case p := <-d.out:
			if d.departure.Wait(p.at) == nil {
				if _, err := d.Conn.Write(p.data); err == nil {
					continue
				}
			}
			_ = d.Close() // the reader gets the error
			return
		case <-d.closed:
			return
		}
	}
}

// receive reads from the connection and sets each packet's delivery time.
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

// Close implements [net.Conn]. It discards packets in flight.
func (d *delayedConn) Close() (err error) {
	d.closing.Do(func() {
		close(d.closed)
		err = errors.Join(d.Conn.Close(), d.arrival.Close(), d.departure.Close())
	})
	return err
}
