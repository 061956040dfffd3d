package grafana

// gossip returns the dashboard for the gossip mesh and the recovery of lost messages. go-libp2p provides dashboards for
// hosts and connections, but none for pubsub.
func gossip() Dashboard {
	return Dashboard{
		Name: "gossip", Title: "Allegro gossip",
		Description: "Delivery, latency and loss of gossip messages. Topics: tx, cert, head, evidence.",
		Rows: []Row{
			{Title: "Messages", Panels: []Panel{
				{
					Title: "Messages by result", Kind: TimeSeries, Unit: PerSecond, Width: 12, Stacked: true,
					Description: "Duplicates are normal: each message arrives from several mesh peers. Rejected messages are the sender's fault; undeliverable ones are this peer's.",
					Queries:     []Query{grouped("sum", rate("allegro_gossip_messages_total"), "topic", "result")},
				},
				{
					Title: "Copies per message", Kind: TimeSeries, Unit: Number, Width: 6,
					Description: "Copies received of each message. A value above the mesh size means wasted bandwidth.",
					Queries: []Query{{
						Expr: by("sum", rate("allegro_gossip_messages_total", `result=~"delivered|duplicate"`), "topic") + " / " +
							by("sum", rate("allegro_gossip_messages_total", `result="delivered"`), "topic"),
						Legend: "{{topic}}",
					}},
				},
				{
					Title: "Bytes", Kind: TimeSeries, Unit: Bytes, Width: 6,
					Description: "Gossip RPCs in and out.",
					Queries:     []Query{grouped("sum", rate("allegro_gossip_bytes_total"), "instance", "dir")},
				},
				{
					Title: "Time from the first copy to later ones", Kind: TimeSeries, Unit: Seconds, Width: 8,
					Description: "Delay of the slower paths through the mesh, relative to the fastest. Messages carry no send time.",
					Queries:     quantiles("allegro_gossip_duplicate_delay_seconds", "topic"),
				},
				{
					Title: "Time to validate", Kind: TimeSeries, Unit: Seconds, Width: 8,
					Description: "Time to decode, verify and deliver a message. It adds to every hop.",
					Queries:     quantiles("allegro_gossip_validation_seconds", "topic"),
				},
				{
					Title: "Messages not forwarded, by reject code", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "Duplicates are not counted. Invalid messages lower the sender's score.",
					Queries:     []Query{{Expr: by("sum", rate("allegro_gossip_rejected_total"), "topic", "code"), Legend: "{{topic}} {{code}}", Quiet: noInvalidGossip}},
				},
			}},
			{Title: "Mesh", Panels: []Panel{
				{
					Title: "Mesh peers", Kind: TimeSeries, Unit: Number, Width: 8,
					Description: "0 while peers are connected means that this peer receives no gossip on the topic through the mesh.",
					Queries:     []Query{grouped("sum", series("allegro_gossip_mesh_peers"), "instance", "topic")},
				},
				{
					Title: "Grafts and prunes", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "Constant changes indicate peers with low scores or unstable connections.",
					Queries: []Query{
						{Expr: by("sum", rate("allegro_gossip_graft_total"), "instance"), Legend: "{{instance}} graft"},
						{Expr: by("sum", rate("allegro_gossip_prune_total"), "instance"), Legend: "{{instance}} prune"},
					},
				},
				{
					Title: "Connected peers", Kind: TimeSeries, Unit: Number, Width: 8,
					Description: "Peers that completed the hello handshake, by role.",
					Queries:     []Query{grouped("sum", series("allegro_peers"), "instance", "role")},
				},
			}},
			{Title: "Loss and recovery", Panels: []Panel{
				{
					Title: "Messages lost in full queues", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "Should be 0. A full queue means that a peer or this machine is too slow.",
					Queries: []Query{
						grouped("sum", rate("allegro_gossip_drop_total"), "instance", "where"),
						{Expr: by("sum", rate("allegro_gossip_rpc_dropped_total"), "instance"), Legend: "{{instance}} rpc"},
					},
				},
				{
					Title: "Payments fetched by sync", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "Payments that gossip did not deliver in time, by the reason for fetching them. The kind wanted (referenced by a vote) is normal for a client outside the mesh. High rates of other kinds while peers stay connected mean that gossip loses messages.",
					Queries:     []Query{{Expr: by("sum", rate("allegro_sync_recovered_items_total"), "instance", "kind"), Legend: "{{instance}} {{kind}}", Quiet: noFetches}},
				},
				{
					Title: "Requests to peers", Kind: TimeSeries, Unit: PerSecond, Width: 8,
					Description: "Outgoing hello, submit and sync requests, by result. Results other than ok indicate a peer that is slow, overloaded or on another network.",
					Queries: []Query{
						{Expr: by("sum", rate("allegro_hello_total"), "result"), Legend: "hello {{result}}"},
						{Expr: by("sum", rate("allegro_submit_requests_total"), "result"), Legend: "submit {{result}}", Quiet: noSubmits},
						{Expr: by("sum", rate("allegro_sync_requests_total"), "kind", "result"), Legend: "sync {{kind}} {{result}}"},
					},
				},
				{
					Title: "Time to answer peers", Kind: TimeSeries, Unit: Seconds, Width: 12,
					Description: "Incoming requests, by protocol.",
					Queries:     quantiles("allegro_stream_seconds", "protocol"),
				},
				{
					Title: "Dials", Kind: TimeSeries, Unit: PerSecond, Width: 12,
					Description: "Dials to configured peers and validators, by result. Persistent errors mean that an address is wrong or a peer is down.",
					Queries:     []Query{grouped("sum", rate("allegro_dials_total"), "instance", "result")},
				},
			}},
		},
	}
}
