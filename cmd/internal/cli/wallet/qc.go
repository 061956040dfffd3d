package wallet

import "github.com/allegro-p2p/allegro/cmd/internal/cli"

// QCCommand works on quorum certificates. Only get needs a peer.
func QCCommand() *cli.Command {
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
				Flags:  []cli.Flag{cli.NetworkFlag(), cli.OutputFlag()},
				Action: cli.WithOutput(verifyQC),
			},
			{
				Name:      "inspect",
				Usage:     "show what a QC file says without checking it",
				ArgsUsage: "FILE",
				Description: "FILE is a QC file, or - for standard input. Nothing is verified: anybody can write such a file.\n" +
					"Rely on allegro qc verify only.",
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
