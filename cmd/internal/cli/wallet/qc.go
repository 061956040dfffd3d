package wallet

import "github.com/allegro-p2p/allegro/cmd/internal/cli"

// QCCommand returns the command group qc. Only qc get needs a peer.
func QCCommand() *cli.Command {
	return &cli.Command{
		Name:  "qc",
		Usage: "get, verify and inspect quorum certificates (QCs)",
		Commands: []*cli.Command{
			getQCCommand(),
			{
				Name:      "verify",
				Usage:     "verify a QC file offline against the network file",
				ArgsUsage: "FILE",
				Description: "FILE is a QC file, or - for standard input. The command verifies the payer's signature, every validator's\n" +
					"signature and the quorum of the committee in the network file, and checks that the readable part of FILE matches\n" +
					"the signed bytes. It exits with 0 if all checks pass, and with 3 otherwise. A payment that outlives its committee's\n" +
					"epoch fails. The result lists the risks that the two files cannot rule out: earlier payments that expire sooner,\n" +
					"and a later change of the committee.",
				Flags:  []cli.Flag{cli.NetworkFlag(), cli.OutputFlag()},
				Action: cli.WithOutput(verifyQC),
			},
			{
				Name:      "inspect",
				Usage:     "print a QC file without verifying it",
				ArgsUsage: "FILE",
				Description: "FILE is a QC file, or - for standard input. Nothing is verified, and anyone can write such a file. Rely only on\n" +
					"allegro qc verify.",
				Flags:  []cli.Flag{cli.OutputFlag()},
				Action: cli.WithOutput(inspectQC),
			},
		},
	}
}

// readQCFile reads the file that the command's only argument names, and returns it with a name for messages.
func readQCFile(cmd *cli.Command) (data []byte, name string, err error) {
	path, err := cli.OneArg(cmd, "FILE")
	if err != nil {
		return nil, "", err
	}
	return cli.ReadQC(cmd, path)
}
