// Package api defines how commands talk to a running peer: JSON over HTTP on the control socket, a Unix socket or named
// pipe that only the home directory's owner can open. It has the routes, the requests, the errors and a client. Package
// document has the response types that the aggregator's API shares. Packages control and walletapi serve the routes.
package api

// Routes of the control socket. {id} is a tx id or a peer id, unless noted otherwise.
const (
	RouteSelf       = "/v1/self"                               // GET → Self
	RouteHealth     = "/v1/health"                             // GET → Health
	RouteReady      = "/readyz"                                // GET → Health, with status 503 while a condition is down
	RouteWait       = "/v1/wait"                               // GET ?for= → Self, once that state is reached
	RouteSnapshot   = "/v1/snapshot"                           // GET ?measure= → Snapshot
	RoutePeers      = "/v1/peers"                              // GET ?measure= → Peers; POST ConnectRequest → Peers
	RoutePeer       = "/v1/peers/{id}"                         // DELETE → Peers, after its connections are closed
	RoutePing       = "/v1/peers/{id}/ping"                    // POST → Ping
	RouteTopics     = "/v1/topics"                             // GET → Topics
	RouteScores     = "/v1/scores"                             // GET → Scores
	RouteTail       = "/v1/tail"                               // GET ?topic=&decode= → a stream of Message, one per line
	RouteCommittee  = "/v1/committee"                          // GET → Committee
	RouteSuccession = "/v1/succession"                         // GET → Succession
	RouteProposals  = "/v1/succession/proposals"               // POST ProposeRequest → Proposal
	RouteApproval   = "/v1/succession/proposals/{id}/approval" // GET → Approval; POST Approval → Approved
	RouteApprove    = "/v1/succession/proposals/{id}/approve"  // POST → Approved; {id} is the proposal's hash
	RouteBalance    = "/v1/balance/{id}"                       // GET ?asset= → Balance; {id} is an address
	RouteFinal      = "/v1/final"                              // GET → {}, once a client has processed its chain node's finalized block
	RouteAccounts   = "/v1/accounts"                           // GET → Accounts; POST UseAccount → Accounts
	RouteResume     = "/v1/account/resume"                     // POST ResumeRequest (optional) → Resumed
	RoutePayments   = "/v1/payments"                           // GET ?account=&limit= → Payments; POST PayRequest → Payment
	RoutePayment    = "/v1/payments/{id}"                      // GET ?wait= → Payment
	RouteWhy        = "/v1/payments/{id}/why"                  // GET → Why
	RouteNote       = "/v1/payments/{id}/note"                 // GET → NoteDelivery, once it is known
	RouteQC         = "/v1/payments/{id}/qc"                   // GET ?held= → fastpay.QCFile; with held=true no other peer is asked
	RouteWatch      = "/v1/watch"                              // GET ?id= → a stream of Payment, one line per change
	RouteRequests   = "/v1/requests"                           // GET → Requests; POST AskRequest → PaymentRequest
	RouteRequest    = "/v1/requests/{id}"                      // GET, DELETE → PaymentRequest; {id} is the SHA-256 of its note
	RouteOrders     = "/v1/orders"                             // GET ?state=&limit= → Orders; since and until select by the time of payment
	RouteOrder      = "/v1/orders/{id}"                        // GET → Order
	RouteRedeliver  = "/v1/orders/{id}/redeliver"              // POST → Order
	RouteMetrics    = "/metrics"                               // GET → Prometheus text
	RouteProfile    = "/debug/pprof/{id}"                      // GET ?seconds= → a Go runtime profile; {id} is its kind
)

// Routes for a client's bookkeeping.
const (
	RouteExport       = "/v1/orders.csv"       // GET ?since=&until=&payee=&decimal_comma= → CSV
	RouteRedeliverAll = "/v1/orders/redeliver" // POST RedeliverRequest → Redelivered
	RouteInvoices     = "/v1/invoices"         // GET ?state=&limit= → Invoices
	RouteInvoice      = "/v1/invoice"          // GET ?number=&until= → Invoice
	RouteRefunds      = "/v1/refunds"          // POST RefundRequest → Paid
	RouteCatchUp      = "/v1/books"            // GET ?timeout= → an empty object, once the books agree with the chain

	// These refunds have their own routes, so that an older peer cannot mistake them for a refund of everything.
	RouteRefundExcess = "/v1/refunds/excess"      // POST RefundRequest → Paid
	RouteRefundOrder  = "/v1/orders/{id}/refunds" // POST RefundRequest → Paid
	RouteOrderInvoice = "/v1/orders/{id}/invoice" // POST AssignRequest, DELETE → Order
)
