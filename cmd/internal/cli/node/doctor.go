package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

func DoctorCommand() *cli.Command {
	return &cli.Command{
		Name:  "doctor",
		Usage: "check a peer for problems and suggest fixes",
		Description: "Checks the config, the network file, the lock on the home directory, a validator's committee entry, the\n" +
			"keys and their permissions, listen addresses, disk sync time, backup chain nodes and versions. A running\n" +
			"peer adds its own health conditions, the same as in allegro id, the metrics and the alerts: chain,\n" +
			"committee, gossip, disk and whether it is working. A stopped peer is not started. Instead, doctor\n" +
			"queries its chain node, which takes up to two block times, and connects to the validators over TCP.\n\n" +
			"green: healthy.\n" +
			"yellow: payments continue, but the peer needs attention.\n" +
			"red: the peer is not working, or will soon stop working.\n" +
			"The exit code is 1 if any finding is red.",
		Flags:  cli.HomeFlags(),
		Action: cli.WithOutput(runDoctor),
	}
}

// doctorDocument is the JSON output of doctor.
type doctorDocument struct {
	Schema   string           `json:"schema"`
	Home     string           `json:"home"`
	Running  bool             `json:"running"` // a peer is running in the home and responds
	Level    doctor.Level     `json:"level"`   // the worst of the findings
	Findings []doctor.Finding `json:"findings"`
}

func runDoctor(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	dir, err := cli.HomeDir(cmd)
	if err != nil {
		return err
	}
	doc := doctorDocument{Schema: "allegro.doctor/v1", Home: dir}
	switch h, err := cli.OpenHome(cmd); {
	case errors.Is(err, home.ErrNoHome):
		return err
	case err != nil:
		// If the home cannot be opened, that is the only finding.
		doc.Findings = []doctor.Finding{doctor.Config(err, cli.HomeArg(dir))}
	default:
		cli.SetupLog(home.Log{Level: "error", Format: h.Config().Log.Format}, cmd.Root().ErrWriter)
		o := doctor.Options{Now: time.Now, Version: cli.BuildVersion(), Flag: cli.HomeArg(dir)}
		o.Running, o.NoAnswer = runningPeer(ctx, h)
		doc.Running = o.Running != nil
		doc.Findings = doctor.Examine(ctx, h, o)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for _, f := range doc.Findings {
		if f.Remedy != nil { // remedies from a running peer lack --home
			*f.Remedy = cli.AddCommandHome(cmd, *f.Remedy)
		}
	}
	doc.Level = doctor.Worst(doc.Findings)
	if asJSON {
		err = cli.WriteJSON(cmd.Root().Writer, &doc)
	} else {
		err = doc.print(cmd.Root().Writer)
	}
	if err == nil && doc.Level == doctor.Red {
		return cli.Fail(cli.ExitInternal, "%s", doc.countRed())
	}
	return err
}

// runningPeer returns the status of the home's peer, or nil if it is not running.
func runningPeer(ctx context.Context, h *home.Home) (*doctor.Peer, error) {
	client, err := cli.DialRunning(ctx, h)
	if client == nil {
		return nil, err
	}
	defer client.Close()
	return doctor.Query(ctx, client)
}

// print writes the findings and their remedies as text.
func (d *doctorDocument) print(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range d.Findings {
		fmt.Fprintf(t, "%s\t%s\t%s\n", f.Level, f.Check, format.Printable(f.Measured))
		if f.Remedy != nil {
			fmt.Fprintf(t, "\t\t→ %s\n", format.Printable(*f.Remedy))
		}
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("printing: %w", err)
	}
	running := "is not running"
	if d.Running {
		running = "is running"
	}
	fmt.Fprintf(w, "the peer in %s %s: %s, %d yellow\n", d.Home, running, d.countRed(), d.count(doctor.Yellow))
	return nil
}

// countRed returns a phrase such as "1 of 9 findings is red".
func (d *doctorDocument) countRed() string {
	n, verb := d.count(doctor.Red), "are"
	if n == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s red", n, format.Plural(len(d.Findings), "finding"), verb)
}

func (d *doctorDocument) count(level doctor.Level) (n int) {
	for _, f := range d.Findings {
		if f.Level == level {
			n++
		}
	}
	return n
}
