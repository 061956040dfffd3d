package cli

import (
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	urfave "github.com/urfave/cli/v3"
)

// DurationFlag is the library's flag of that name, except that it also accepts days and weeks.
type DurationFlag = urfave.FlagBase[time.Duration, urfave.NoConfig, durationValue]

// durationValue implements [urfave.ValueCreator] and [urfave.Value].
type durationValue time.Duration

func (durationValue) Create(value time.Duration, p *time.Duration, _ urfave.NoConfig) urfave.Value {
	*p = value
	return (*durationValue)(p)
}

func (durationValue) ToString(value time.Duration) string { return value.String() }

func (d *durationValue) Set(text string) error {
	value, err := home.ParseDuration(text)
	*d = durationValue(value)
	return err
}

func (d *durationValue) Get() any { return time.Duration(*d) }

func (d *durationValue) String() string { return time.Duration(*d).String() }
