package main

import (
	"fmt"
	"io"
	"os"

	"github.com/urfave/cli/v3"
)

// maxQCFile bounds what is read of a QC file, in bytes: the hex of the largest
// QC takes 1 MiB and the view of 1,024 signers less than a fifth of that.
const maxQCFile = 2 << 20

// qcCommand works on quorum certificates. Only get needs a peer.
func qcCommand() *cli.Command {
	return &cli.Command{
		Name:  "qc",
		Usage: "get, check and look into quorum certificates",
		Commands: []*cli.Command{
			getQCCommand(),
			{
				Name:      "verify",
				Usage:     "check a QC file with nothing but the network file",
				ArgsUsage: "FILE",
				Description: "FILE is a QC file, or - for standard input. The command needs no connection: it checks the\n" +
					"payer's signature, every validator's signature and the quorum of the committee in the network\n" +
					"file, and that the readable part of FILE says what the signed bytes say. It ends with exit\n" +
					"code 0 only if all of that holds, and with 3 if any of it does not. A payment that is valid beyond\n" +
					"the end of its committee's epoch does not verify. The result names what the two files cannot\n" +
					"tell: earlier payments that expire sooner, and a later change of the committee.",
				Flags: []cli.Flag{
					&cli.StringFlag{
						Name:    "network",
						Usage:   "the network `FILE` that says who the validators are",
						Value:   "network.toml",
						Sources: cli.EnvVars("ALLEGRO_NETWORK"),
					},
					outputFlag(),
				},
				Action: withOutput(verifyQC),
			},
			{
				Name:      "inspect",
				Usage:     "show what a QC file says without checking it",
				ArgsUsage: "FILE",
				Description: "FILE is a QC file, or - for standard input. Nothing is verified: anybody can write such a file.\n" +
					"Rely on allegro qc verify only.",
				Flags:  []cli.Flag{outputFlag()},
				Action: withOutput(inspectQC),
			},
		},
	}
}

// readQCFile reads the file that the command's only argument names and returns
// it with a name for messages.
func readQCFile(cmd *cli.Command) (data []byte, name string, err error) {
	if n := cmd.Args().Len(); n != 1 {
		return nil, "", usagef("qc %s wants one FILE, or - for standard input: it got %d arguments", cmd.Name, n)
	}
	return readQCNamed(cmd, cmd.Args().First())
}

// readQCNamed reads a QC file, or standard input for -, and returns it with a name for messages.
func readQCNamed(cmd *cli.Command, name string) (data []byte, called string, err error) {
	if data, called, err = readNamed(cmd, name, maxQCFile); err != nil {
		return nil, "", usagef("QC file: %w", err)
	}
	return data, called, nil
}

// readNamed does that for any file, and stops one byte behind a limit.
func readNamed(cmd *cli.Command, name string, limit int64) (data []byte, called string, err error) {
	in := cmd.Root().Reader
	if name == "-" {
		name = "standard input"
	} else {
		file, err := os.Open(name)
		if err != nil {
			return nil, "", err
		}
		defer file.Close()
		in = file
	}
	data, err = io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", name, err)
	}
	return data, name, nil
}
