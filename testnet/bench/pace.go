package bench

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/p2p/link"
)

// pace drives an open-loop load: it calls start at each payment's scheduled time, never earlier, regardless of earlier
// payments. It stops after d or when start returns false. start must not block.
func pace(ctx context.Context, rate float64, d time.Duration, start func(i int, intended time.Time) (more bool)) (err error) {
	alarm, err := link.NewAlarm()
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = alarm.Close() })
	defer func() {
		if stop() {
			err = errors.Join(err, alarm.Close())
		}
	}()
	begin := time.Now()
	for i := range int(rate * d.Seconds()) {
		intended := begin.Add(time.Duration(float64(i) / rate * float64(time.Second)))
		if err := alarm.Wait(intended); err != nil {
			return cmp.Or(ctx.Err(), err) // cancellation closes the alarm
		}
		if !start(i, intended) {
			break
		}
	}
	return nil
}
