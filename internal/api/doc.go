// Package api is how commands talk to a running peer: JSON over HTTP on a Unix socket
// in the peer's home, which nobody but its owner can open. It has the routes, the
// requests, the client and the errors; package document has the documents, which
// commands print as they are. Package daemon serves it.
package api

// Routes. {id} is a tx id or a peer id unless its line says otherwise.
const (
	RouteSelf       = "/v1/self"                              // GET → Self
	RouteHealth     = "/v1/health"                            // GET → Health
	RouteReady      = "/readyz"                               // GET → Health, with status 503 while a condition is down
	RouteWait       = "/v1/wait"                              // GET ?for= → Self, once that holds
	RouteSnapshot   = "/v1/snapshot"                          // GET ?measure= → Snapshot
	RoutePeers      = "/v1/peers"                             // GET ?measure= → Peers; POST ConnectRequest → Peers
	RoutePeer       = "/v1/peers/{id}"                        // DELETE → Peers, once its connections are closed
	RoutePing       = "/v1/peers/{id}/ping"                   // POST → Ping
	RouteTopics     = "/v1/topics"                            // GET → Topics
	RouteScores     = "/v1/scores"                            // GET → Scores
	RouteTail       = "/v1/tail"                              // GET ?topic=&decode= → Message, one JSON document a line as they come
	RouteCommittee  = "/v1/committee"                         // GET → Committee
	RouteSuccession = "/v1/succession"                        // GET → Succession
	RouteProposals  = "/v1/succession/proposals"              // POST ProposeRequest → Proposal
	RouteApprove    = "/v1/succession/proposals/{id}/approve" // POST → Approved; {id} is the proposal's hash
	RouteBalance    = "/v1/balance/{id}"                      // GET ?asset= → Balance; {id} is an address
	RouteAccounts   = "/v1/accounts"                          // GET → Accounts; POST UseAccount → Accounts
	RouteResume     = "/v1/account/resume"                    // POST ResumeRequest, or nothing → Resumed
	RoutePayments   = "/v1/payments"                          // GET ?account=&limit= → Payments; POST PayRequest → Payment
	RoutePayment    = "/v1/payments/{id}"                     // GET ?wait= → Payment
	RouteWhy        = "/v1/payments/{id}/why"                 // GET → Why
	RouteNote       = "/v1/payments/{id}/note"                // GET → NoteDelivery, once that is known
	RouteQC         = "/v1/payments/{id}/qc"                  // GET ?held= → fastpay.QCFile; with held=true no other peer is asked
	RouteWatch      = "/v1/watch"                             // GET ?id= → Payment whenever one changes, one JSON document a line
	RouteRequests   = "/v1/requests"                          // GET → Requests; POST AskRequest → PaymentRequest
	RouteRequest    = "/v1/requests/{id}"                     // GET, DELETE → PaymentRequest; {id} is the SHA-256 of its note
	RouteOrders     = "/v1/orders"                            // GET ?state=&limit= → Orders
	RouteOrder      = "/v1/orders/{id}"                       // GET → Order
	RouteRedeliver  = "/v1/orders/{id}/redeliver"             // POST → Order
	RouteMetrics    = "/metrics"                              // GET → Prometheus text
	RouteProfile    = "/debug/pprof/{id}"                     // GET ?seconds= → a profile of Go's runtime; {id} is its kind
)

// Routes of a client's books.
const (
	RouteExport       = "/v1/orders.csv"       // GET ?since=&until=&payee=&decimal_comma= → CSV
	RouteRedeliverAll = "/v1/orders/redeliver" // POST RedeliverRequest → Redelivered
	RouteInvoices     = "/v1/invoices"         // GET ?state=&limit= → Invoices
	RouteInvoice      = "/v1/invoice"          // GET ?number=&until= → Invoice
	RouteRefunds      = "/v1/refunds"          // POST RefundRequest → Paid
)
