//go:build e2e

package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/testnet/prometheus/prometheustest"
	"github.com/stretchr/testify/require"
)

// The README's commands are run. In docs/*.md, a comment before each console block selects its treatment:
//
//	<!-- run -->                        run the block
//	<!-- run in a demo -->              run it with a demo at $U
//	<!-- not run: REASON -->            skip it
//	<!-- not run, PREFIX: REASON -->    run it, except for commands that begin with PREFIX
//	<!-- played by testnet/netns.sh --> TestFourHosts runs it
//
// Commands may appear only in console blocks. The blocks under one heading run in order in one folder, except that a
// demo starts afresh. Their output must match the document; see [shapeOf].

// docBlock is a console block of a document.
type docBlock struct {
	heading string
	line    int // number of its first line
	lines   []string
	marker  string // text of the comment before it
}

var (
	headingLine = regexp.MustCompile(`^#+ (.*)$`)
	commentLine = regexp.MustCompile(`^<!-- (.*) -->$`)
)

// consoleBlocks returns the console blocks of a document.
func consoleBlocks(t *testing.T, path string) (blocks []docBlock) {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	heading, marker, fence := "", "", ""
	for i, line := range strings.Split(string(data), "\n") {
		switch {
		case fence == "console" && line != "```":
			last := &blocks[len(blocks)-1]
			last.lines = append(last.lines, line)
		case fence != "" && line == "```":
			fence = ""
		case fence != "":
		case strings.HasPrefix(line, "```"):
			if fence = line[3:]; fence == "" {
				fence = "text"
			}
			require.NotContains(t, []string{"sh", "bash", "shell"}, fence, "%s:%d: commands stand in console blocks, which are run", path, i+1)
			if fence == "console" {
				blocks = append(blocks, docBlock{heading: heading, line: i + 2, marker: marker})
			}
			marker = ""
		default:
			if m := headingLine.FindStringSubmatch(line); m != nil {
				heading = m[1]
			}
			if m := commentLine.FindStringSubmatch(line); m != nil {
				marker = m[1]
			} else if line != "" {
				marker = ""
			}
		}
	}
	require.Empty(t, fence, "%s ends within a block", path)
	return blocks
}

// shownCommand is a command of a block and its documented output.
type shownCommand struct {
	line   int
	host   string // the letter before the prompt, or ""
	text   string
	output []string
}

var promptLine = regexp.MustCompile(`^([A-Z]?)\$ (.*)$`)

// commands splits a block into commands.
func (b *docBlock) commands() (all []shownCommand) {
	continued := false
	for i, line := range b.lines {
		switch m := promptLine.FindStringSubmatch(line); {
		case continued:
			last := &all[len(all)-1]
			last.text += "\n" + line
			continued = strings.HasSuffix(line, `\`)
		case m != nil:
			all = append(all, shownCommand{line: b.line + i, host: m[1], text: m[2]})
			continued = strings.HasSuffix(line, `\`)
		case len(all) > 0:
			last := &all[len(all)-1]
			last.output = append(last.output, line)
		}
	}
	return all
}

// notRun reports whether the block's marker excludes a command, and why.
func (b *docBlock) notRun(c *shownCommand) (reason string, skip bool) {
	what, reason, found := strings.Cut(b.marker, ": ")
	if !found {
		return "", false
	}
	if what == "not run" {
		return reason, true
	}
	prefix, of := strings.CutPrefix(what, "not run, ")
	return reason, of && strings.HasPrefix(c.text, prefix)
}

// docPart is a sequence of blocks that run in one folder.
type docPart struct {
	document string
	blocks   []docBlock
	prepare  docSetup // may be nil
}

// docParts groups blocks by heading, and starts a new group at each demo.
func docParts(document string, blocks []docBlock) (parts []docPart) {
	for _, b := range blocks {
		demo := strings.Contains(strings.Join(b.lines, "\n"), "allegro demo")
		if last := len(parts) - 1; last >= 0 && parts[last].blocks[0].heading == b.heading && !demo {
			parts[last].blocks = append(parts[last].blocks, b)
		} else {
			parts = append(parts, docPart{document, []docBlock{b}, docSetups[document+", "+b.heading]})
		}
	}
	return parts
}

// TestDocuments runs the console blocks of the README and docs/*.md. Independent parts run in parallel.
func TestDocuments(t *testing.T) {
	t.Parallel()
	parts := docParts("README.md", consoleBlocks(t, "../../README.md"))
	paths, err := filepath.Glob("../../docs/*.md")
	require.NoError(t, err)
	for _, path := range paths {
		name := filepath.Base(path)
		var run, inADemo []docBlock
		for _, b := range consoleBlocks(t, path) {
			switch {
			case b.marker == "run", strings.HasPrefix(b.marker, "not run, "), strings.HasPrefix(b.marker, "not run: "):
				run = append(run, b)
			case b.marker == "run in a demo":
				inADemo = append(inADemo, b)
			default:
				require.Equal(t, playedByNetns, b.marker, "%s:%d: nothing says whether this block is run", name, b.line)
			}
		}
		parts = append(parts, docParts(name, run)...)
		if len(inADemo) > 0 {
			parts = append(parts, docPart{name, inADemo, inDemo})
		}
	}
	headings := make(map[string]bool)
	for _, part := range parts {
		headings[part.document+", "+part.blocks[0].heading] = true
	}
	for heading := range docSetups {
		require.Contains(t, headings, heading, "a setup is for a heading that has no block to be run")
	}
	for _, part := range parts {
		t.Run(fmt.Sprintf("%s:%d, %s", part.document, part.blocks[0].line, part.blocks[0].heading), func(t *testing.T) {
			t.Parallel()
			runBlocks(t, part.blocks, part.prepare)
		})
	}
}

// docSetup performs the steps that the prose describes before a block.
type docSetup func(s *docReader, block int)

// docSetups maps headings to their setups.
var docSetups = map[string]docSetup{
	"operators.md, Installation on two machines": twoMachines,
	"operators.md, An aggregator":                besideTestnet,
	"chains.md, On anvil":                        onAnvil,
	"operators.md, Dashboards and alerts":        watched,
	"operators.md, History":                      besideTestnet,
	"operators.md, Backups":                      asServices,
	"runbook.md, A dead member":                  deadMember,
	"runbook.md, A silent validator":             asServices,
	"runbook.md, A new epoch":                    asServices,
	"runbook.md, A lost disk":                    lostDisk,
	"runbook.md, A restore":                      lostWallet,
	"runbook.md, An upgrade":                     asServices,
	"runbook.md, A dry sponsor":                  asServices,
	"runbook.md, No new blocks":                  asServices,
	"runbook.md, Two final blocks":               besideTestnet,
	"runbook.md, Two payments for one slot":      asServices,
	"runbook.md, Late certificates":              asServices,
	"runbook.md, Full queues":                    asServices,
}

// runBlocks runs the blocks of one heading.
func runBlocks(t *testing.T, blocks []docBlock, prepare docSetup) {
	var s *docReader
	for i, b := range blocks {
		for _, c := range b.commands() {
			if reason, skip := b.notRun(&c); skip {
				t.Logf("not run: line %d: %s: %s", c.line, firstWords(c.text), reason)
				continue
			}
			if s == nil {
				s = newDocReader(t)
			}
			if prepare != nil && s.prepared <= i {
				s.prepared = i + 1
				prepare(s, i)
			}
			s.run(&c)
		}
	}
}

// firstWords shortens a command for the log.
func firstWords(text string) string {
	if len(text) > 60 {
		return text[:60] + "…"
	}
	return text
}

// twoMachines simulates two machines with two folders and two loopback addresses.
func twoMachines(s *docReader, block int) {
	third := strconv.Itoa(1 + os.Getpid()%250)
	switch block {
	case 0:
		s.replace("192.0.2.1", "127."+third+".0.1")
		s.replace("192.0.2.2", "127."+third+".0.2")
	case 1: // copy B's validator description and addresses to A
		s.copyFile("B", "edgar.json", "A", "edgar.json")
		for host, names := range map[string][]string{"A": {"dave", "alice"}, "B": {"edgar", "bob"}} {
			for _, name := range names {
				var id struct {
					Account string `json:"account"`
				}
				require.NoError(s.t, json.Unmarshal([]byte(s.must(host, "allegro id --home "+name+" -o json")), &id))
				s.replace(strings.ToUpper(name), id.Account)
			}
		}
	case 2: // distribute the network file
		for host, names := range map[string][]string{"A": {"dave", "alice"}, "B": {"edgar", "bob"}} {
			for _, name := range names {
				s.copyFile("A", "network.toml", host, filepath.Join(name, "network.toml"))
			}
		}
	}
}

// besideTestnet starts a testnet and provides its network file and node URL.
func besideTestnet(s *docReader, block int) {
	if block != 0 {
		return
	}
	s.must("", "allegro testnet init --clients alice,bob --aggregators 0")
	s.must("", "allegro testnet up")
	s.copyFile("", "net/network.toml", "", "network.toml")
	var state struct {
		Chain string `json:"chain_address"`
	}
	data, err := os.ReadFile(s.path("", "net/testnet.json"))
	require.NoError(s.t, err)
	require.NoError(s.t, json.Unmarshal(data, &state))
	s.must("", "export NODE=http://"+state.Chain)
}

// asServices starts a testnet whose peers edgar and bob replace the services allegro@validator and allegro@client.
func asServices(s *docReader, block int) {
	if block != 0 {
		return
	}
	s.must("", "allegro testnet init --validators 4 --clients alice,bob --aggregators 0")
	s.must("", "allegro testnet up")
	s.copyFile("", "net/network.toml", "", "network.toml")
	for role, name := range map[string]string{"validator": "edgar", "client": "bob"} {
		s.replace("/var/lib/allegro/"+role, "net/"+name)
		s.replace("systemctl stop allegro@"+role, "allegro testnet stop "+name)
		s.replace("systemctl start allegro@"+role, "allegro testnet start "+name)
		s.replace("systemctl restart allegro@"+role, "allegro testnet stop "+name+" && allegro testnet start "+name)
	}
	s.replace("sudo -u allegro ", "")
	s.replace("chown -R allegro: ", "chown -R $(id -u) ")
}

// deadMember stops a validator.
func deadMember(s *docReader, block int) {
	asServices(s, block)
	s.must("", "allegro testnet stop edgar")
}

// lostDisk backs up a validator as docs/operators.md describes, and deletes its home.
func lostDisk(s *docReader, block int) {
	if block != 0 {
		return
	}
	asServices(s, block)
	s.backUp("validator.tar")
	s.must("", "allegro testnet stop edgar && rm -r net/edgar")
}

// lostWallet pays a client, backs it up as docs/operators.md describes, and deletes its home.
func lostWallet(s *docReader, block int) {
	asServices(s, block)
	s.must("", "allegro testnet exec bob -- request --amount 2 --note INV-9 -o json | jq -r .uri >uri")
	s.must("", `allegro testnet exec alice -- pay "$(cat uri)" --wait finalized`)
	s.must("", "allegro testnet exec bob -- tx list") // make sure that bob has received it
	s.backUp("allegro@client", "/var/lib/allegro/client")
	s.must("", "allegro testnet stop bob && rm -r net/bob")
}

// backUp runs the commands under "Backups" in docs/operators.md that contain one of the words.
func (s *docReader) backUp(words ...string) {
	s.t.Helper()
	ran := 0
	for _, b := range consoleBlocks(s.t, "../../docs/operators.md") {
		for _, c := range b.commands() {
			if b.heading == "Backups" && slices.ContainsFunc(words, func(word string) bool { return strings.Contains(c.text, word) }) {
				s.run(&c)
				ran++
			}
		}
	}
	require.NotZero(s.t, ran, "docs/operators.md backs up no %s", words)
}

// onAnvil substitutes the installed anvil and a free port, and creates the home that the text mentions.
func onAnvil(s *docReader, block int) {
	switch block {
	case 0:
		port := freePort(s.t)
		s.replace("testnet/anvil/node_modules/.bin/anvil ", anviltest.Path(s.t)+" --port "+port+" ")
		s.replace("127.0.0.1:8545", "127.0.0.1:"+port)
		// Shorten the wait for blocks.
		s.replace("--chain anvil", "--chain anvil --block-time 1s")
		s.replace("--block-time 5 ", "--block-time 1 ")
	case 2:
		s.must("", "allegro init --home dave --role client")
	}
}

// watched copies the Prometheus configuration, picks a port, and waits for the alerts.
func watched(s *docReader, block int) {
	const address = "127.0.0.1:9090"
	switch block {
	case 0:
		prometheustest.Path(s.t, "prometheus")
		prometheustest.Path(s.t, "promtool")
		folder, err := filepath.Abs(filepath.Join("..", "..", "testnet", "prometheus"))
		require.NoError(s.t, err)
		s.must("", "mkdir testnet && cp -r "+folder+" testnet")
		// The rules' own tests cover these durations.
		alerts := s.path("", "testnet/prometheus/alerts.yml")
		text, err := os.ReadFile(alerts)
		require.NoError(s.t, err)
		require.NoError(s.t, os.WriteFile(alerts, regexp.MustCompile(`for: \d+s`).ReplaceAll(text, []byte("for: 1s")), 0o600))
		s.replace(address, "127.0.0.1:"+freePort(s.t))
	case 2:
		text := strings.NewReplacer(s.replaced...).Replace("promtool query instant http://" + address)
		s.must("", "until [ $("+text+` 'ALERTS{alertstate="firing"}' | grep -c 'PeerDown\|QuorumLost') = 6 ]; do sleep 1; done`)
	}
}

// freePort returns a loopback port that is currently unused.
func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	_, port, err := net.SplitHostPort(l.Addr().String())
	require.NoError(t, err)
	return port
}

// inDemo starts a demo and sets $U to its URL and $ID to its first payment.
func inDemo(s *docReader, block int) {
	if block != 0 {
		return
	}
	s.start("", "allegro demo --block-time 1s --home demo")
	s.await()
	out := s.printed("")
	page := regexp.MustCompile(`UI +(http://\S+)`).FindStringSubmatch(out)
	require.NotNil(s.t, page, out)
	s.must("", "export U="+page[1]+" ID=$(jq -r .tx_id demo/qc-T1.json)")
	s.copyFile("", "demo/network.toml", "", "network.toml")
}
