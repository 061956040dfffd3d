openapi: 3.1.0
info:
  title: Allegro client
  version: "1"
  license:
    name: MIT
    identifier: MIT
  description: |
    The invoices, orders and payments of one wallet. `allegro client api` enables this API and prints its tokens.

    Amounts are token units. Amounts, heights and times are decimal strings: `*_unix_micros` fields use the wallet's clock,
    and chain times are in seconds. Unknown query parameters and unknown body fields are rejected.

    A request without a token gets 401 UNAUTHORIZED, and one with an insufficient token gets 403 FORBIDDEN. A `Host` header
    must be an IP address, localhost or a name in api.hosts. Web pages cannot use this API.

    After a start, requests about invoices and orders wait until the books have caught up with the chain. If that takes more
    than ten seconds, they get 503 CATCHING_UP.
servers:
  - url: /
security: [{payToken: []}]
tags:
  - {name: invoices, description: Requesting payments}
  - {name: orders, description: Incoming payments}
  - {name: payments, description: Paying and refunding}
  - {name: vault, description: Moving money into and out of the vault}
  - {name: accounts, description: Accounts and balances}
  - {name: events, description: Live updates}
  - {name: operation, description: This document}
paths:
  /api/v1/invoices:
    post:
      operationId: makeInvoice
      tags: [invoices]
      summary: Creates an invoice
      description: |
        A number cannot be reused while its invoice is open, or ever again once the invoice has an order: 409 NUMBER_TAKEN.
      security: [{invoiceToken: []}, {payToken: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/InvoiceRequest'}}}
      responses:
        '200':
          description: The invoice, which has been stored durably.
          content: {application/json: {schema: {$ref: '#/components/schemas/Invoice'}}}
        default: {$ref: '#/components/responses/Error'}
    get:
      operationId: listInvoices
      tags: [invoices]
      summary: Lists invoices, newest first
      security: [{invoiceToken: []}, {payToken: []}]
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/SinceDate'}
        - {$ref: '#/components/parameters/UntilDate'}
        - {$ref: '#/components/parameters/InvoiceState'}
      responses:
        '200':
          description: A page.
          content: {application/json: {schema: {$ref: '#/components/schemas/Invoices'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/invoices/{number}:
    get:
      operationId: getInvoice
      tags: [invoices]
      summary: Returns an invoice with its orders and refunds
      security: [{invoiceToken: []}, {payToken: []}]
      parameters:
        - {$ref: '#/components/parameters/Number'}
        - {$ref: '#/components/parameters/UntilDate'}
      responses:
        '200':
          description: The newest invoice with that number.
          content: {application/json: {schema: {$ref: '#/components/schemas/Invoice'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/invoices/{number}/refunds:
    post:
      operationId: refund
      tags: [payments]
      summary: Refunds the payments for an invoice
      description: |
        Waits up to 45 seconds for the invoice's orders to become final. Possible errors are 403 DAILY_LIMIT, 422 KEY_REUSED, and 409 with
        NOT_REFUNDABLE, NEEDS_PAYER or NEEDS_ADDRESS.
      parameters:
        - {$ref: '#/components/parameters/Number'}
        - {$ref: '#/components/parameters/UntilDate'}
        - {$ref: '#/components/parameters/RefundKey'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/TimeoutMS'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RefundRequest'}}}
      responses:
        '200':
          description: The payment, which has been stored durably. Its stage shows its progress.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments:
    post:
      operationId: pay
      tags: [payments]
      summary: Pays an account or a payment request
      description: |
        Repeating a key returns the first payment, unless that failed or expired. Possible errors are 403 DAILY_LIMIT,
        422 KEY_REUSED and reject codes of the protocol, such as 402 INSUFFICIENT_FUNDS. A payment request adds 409 with
        ABOVE_REMAINDER, BELOW_MINIMUM or ALREADY_PAID.
      parameters:
        - {$ref: '#/components/parameters/PayKey'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/TimeoutMS'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PayRequest'}}}
      responses:
        '200':
          description: The payment, which has been stored durably. Its stage shows its progress.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}}}
        default: {$ref: '#/components/responses/Error'}
    get:
      operationId: listPayments
      tags: [payments]
      summary: Lists the payments from and to the wallet's accounts, newest first
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/SinceDate'}
        - {$ref: '#/components/parameters/UntilDate'}
        - {$ref: '#/components/parameters/Account'}
        - {$ref: '#/components/parameters/Stage'}
      responses:
        '200':
          description: A page.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payments'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}:
    get:
      operationId: getPayment
      tags: [payments]
      summary: Returns a payment that the wallet holds
      parameters:
        - {$ref: '#/components/parameters/ID'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/TimeoutMS'}
      responses:
        '200':
          description: The current state of the payment.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}/qc:
    get:
      operationId: getQC
      tags: [payments]
      summary: Returns the QC of a payment that the wallet holds
      description: |
        The error is 409 NO_QC while the payment is not certified.
      parameters:
        - {$ref: '#/components/parameters/ID'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/TimeoutMS'}
      responses:
        '200':
          description: The QC file.
          content: {application/json: {schema: {$ref: '#/components/schemas/QCFile'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/vault/deposits:
    post:
      operationId: deposit
      tags: [vault]
      summary: Moves money into the vault
      description: |
        Waits up to 45 seconds for a final block. After 504 DEADLINE, repeat the request with the same key. The amount and the
        gas count against the daily limit.
      parameters:
        - {$ref: '#/components/parameters/VaultKey'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/VaultRequest'}}}
      responses:
        '200':
          description: The deposit is final and can be spent.
          content: {application/json: {schema: {$ref: '#/components/schemas/VaultResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/vault/withdrawals:
    post:
      operationId: withdraw
      tags: [vault]
      summary: Pays money out of the vault to the payer's own account
      description: |
        Waits up to 45 seconds for a final block. After 504 DEADLINE, repeat the request with the same key. A withdrawal is a
        payment: it shares the keys of payments, and counts against the daily limit.
      parameters:
        - {$ref: '#/components/parameters/VaultKey'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/VaultRequest'}}}
      responses:
        '200':
          description: The payment, which is final.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/vault/exits:
    post:
      operationId: exit
      tags: [vault]
      summary: Requests or completes an exit from the vault
      description: |
        The account cannot pay between the two steps. Its whole balance counts against the daily limit when the exit is
        requested, and the gas of each step does. A completion can fail with 409 TOO_EARLY or NO_EXIT.
      parameters:
        - {$ref: '#/components/parameters/VaultKey'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ExitRequest'}}}
      responses:
        '200':
          description: The step is final.
          content: {application/json: {schema: {$ref: '#/components/schemas/VaultResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/balance:
    get:
      operationId: getBalance
      tags: [accounts]
      summary: Returns the balance of any account, by default the wallet's first
      parameters:
        - {$ref: '#/components/parameters/Account'}
        - {$ref: '#/components/parameters/Asset'}
      responses:
        '200':
          description: The balance at the latest finalized block.
          content: {application/json: {schema: {$ref: '#/components/schemas/Balance'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/accounts:
    get:
      operationId: listAccounts
      tags: [accounts]
      summary: Lists the wallet's accounts
      responses:
        '200':
          description: All accounts, starting with the first.
          content: {application/json: {schema: {$ref: '#/components/schemas/Accounts'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: makeAccount
      tags: [accounts]
      summary: Creates an account
      description: |
        Requires client.all_accounts; otherwise the error is 409 NO_MORE_ACCOUNTS.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, additionalProperties: false}}}
      responses:
        '200':
          description: The account, which has been stored durably and is in use.
          content: {application/json: {schema: {$ref: '#/components/schemas/Account'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/daily-limit:
    get:
      operationId: getDailyLimit
      tags: [payments]
      summary: Returns the remaining daily limit for payments and refunds
      responses:
        '200':
          description: The limit of each asset.
          content: {application/json: {schema: {$ref: '#/components/schemas/DailyLimit'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/orders:
    get:
      operationId: listOrders
      tags: [orders]
      summary: Lists the waiting orders, then the others, newest first
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/SinceDate'}
        - {$ref: '#/components/parameters/UntilDate'}
        - {$ref: '#/components/parameters/OrderTime'}
        - {$ref: '#/components/parameters/OrderState'}
        - {$ref: '#/components/parameters/Payee'}
      responses:
        '200':
          description: A page.
          content: {application/json: {schema: {$ref: '#/components/schemas/Orders'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/orders.csv:
    get:
      operationId: exportOrders
      tags: [orders]
      summary: Exports the orders and refunds, as allegro orders export does
      description: |
        The period applies to the time of payment. The error is 503 CATCHING_UP unless the books agree with the chain. The
        connection is broken after 25 seconds, so export a long history in several periods.
      parameters:
        - {$ref: '#/components/parameters/SinceDate'}
        - {$ref: '#/components/parameters/UntilDate'}
        - {$ref: '#/components/parameters/Payee'}
        - {name: decimal_comma, in: query, description: 'Use decimal commas and semicolons', schema: {type: boolean}}
      responses:
        '200':
          description: The rows, oldest first.
          content: {text/csv: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/orders/{id}:
    get:
      operationId: getOrder
      tags: [orders]
      summary: Returns an order
      parameters:
        - {$ref: '#/components/parameters/ID'}
      responses:
        '200':
          description: The current state of the order.
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/orders/{id}/refunds:
    post:
      operationId: refundOrder
      tags: [payments]
      summary: Refunds one order, with or without an invoice
      description: |
        Waits for the order to become final. The errors are those of an invoice's refund.
      parameters:
        - {$ref: '#/components/parameters/ID'}
        - {$ref: '#/components/parameters/RefundKey'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/TimeoutMS'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RefundRequest'}}}
      responses:
        '200':
          description: The payment, which has been stored durably. Its stage shows its progress.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/orders/{id}/invoice:
    post:
      operationId: assignOrder
      tags: [orders]
      summary: Counts an order toward an invoice that it has missed
      description: |
        An order that belongs to another invoice moves. The error is 409 NOT_ASSIGNABLE if it has been refunded, is still
        waiting, or has paid another account.
      parameters:
        - {$ref: '#/components/parameters/ID'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/AssignRequest'}}}
      responses:
        '200':
          description: The order with its new verdict, which has been stored durably.
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: unassignOrder
      tags: [orders]
      summary: Removes an order from its invoice
      parameters:
        - {$ref: '#/components/parameters/ID'}
      responses:
        '200':
          description: The order, which has been stored durably.
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/events:
    get:
      operationId: streamEvents
      tags: [events]
      summary: Streams server-sent events
      description: |
        Each message of an order produces an `order` event with a Message, for the pay token only. If the order is for an
        invoice, an `invoice` event follows with the Invoice's current state. Event ids stay valid across restarts. If the
        wallet does not know an id, it sends the event `reset` and continues with new events.
      security: [{invoiceToken: []}, {payToken: []}]
      parameters:
        - {$ref: '#/components/parameters/Types'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/LastEventID'}
      responses:
        '200':
          description: The stream stays open.
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /openapi.yaml:
    get:
      operationId: getOpenAPI
      tags: [operation]
      summary: Returns this document
      security: []
      responses:
        '200':
          description: The OpenAPI document.
          content: {application/yaml: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/openapi.yaml:
    get:
      operationId: getOpenAPIV1
      tags: [operation]
      summary: Returns this document
      security: []
      responses:
        '200':
          description: The OpenAPI document.
          content: {application/yaml: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    invoiceToken: {type: http, scheme: bearer, description: 'Creates and reads invoices. Stored in keys/invoice-token in the home directory'}
    payToken: {type: http, scheme: bearer, description: 'Allows all operations, within the daily limit. Stored in keys/pay-token in the home directory'}
  parameters:
    ID: {name: id, in: path, required: true, description: 'Tx id', schema: {$ref: '#/components/schemas/Hash'}}
    Number: {name: number, in: path, required: true, description: 'Invoice number, percent-encoded', schema: {type: string}}
    Limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
    Cursor: {name: cursor, in: query, description: 'next_cursor of the previous page', schema: {type: string}}
    SinceDate: {name: since, in: query, description: 'Earliest time of creation or acceptance: a date in UTC, or a date and time with its zone', schema: {type: string}}
    UntilDate: {name: until, in: query, description: 'Only entries that were created or accepted before this time. The same date as since selects that day', schema: {type: string}}
    InvoiceState: {name: state, in: query, schema: {$ref: '#/components/schemas/InvoiceState'}}
    OrderTime: {name: time, in: query, description: 'The time of an order that since and until apply to. After an outage, acceptance can be much later than payment', schema: {type: string, enum: [accepted, paid], default: accepted}}
    OrderState: {name: state, in: query, schema: {$ref: '#/components/schemas/OrderState'}}
    Payee: {name: payee, in: query, schema: {$ref: '#/components/schemas/Address'}}
    Account: {name: account, in: query, schema: {$ref: '#/components/schemas/Address'}}
    Asset: {name: asset, in: query, description: 'Address or symbol; by default the network''s first', schema: {type: string}}
    Stage: {name: stage, in: query, schema: {$ref: '#/components/schemas/Stage'}}
    VaultKey: {name: Idempotency-Key, in: header, required: true, description: 'Unique key for this operation', schema: {type: string}}
    Wait: {name: wait, in: query, description: 'Respond when the payment reaches this stage or a terminal one, or when timeout_ms has passed', schema: {type: string, enum: [certified, included, finalized]}}
    TimeoutMS: {name: timeout_ms, in: query, description: 'Maximum time to wait, in milliseconds', schema: {type: integer, minimum: 1, maximum: 30000, default: 5000}}
    Types: {name: types, in: query, description: 'order, invoice, or both separated by a comma; by default all types that the token may read', schema: {type: string}}
    Since: {name: since, in: query, description: 'Id of the last event received; 0-0 for all events', schema: {type: string}}
    LastEventID: {name: Last-Event-ID, in: header, description: 'Same as since, and takes precedence over it', schema: {type: string}}
    PayKey: {name: Idempotency-Key, in: header, description: 'Unique key for this payment, 1 to 128 bytes of printable ASCII. Optional only for a payment request, which then serves as its own key', schema: {type: string}}
    RefundKey: {name: Idempotency-Key, in: header, required: true, description: 'Key that is unique among the refunds of the invoice, or of the order if it has none', schema: {type: string}}
  responses:
    Error:
      description: The request was rejected or failed.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    InvoiceState: {type: string, enum: [open, part_paid, paid, part_refunded, refunded, expired, removed]}
    OrderState: {type: string, enum: [waiting, accepted, reversed, final]}
    MessageKind: {enum: [accepted, reversed, final, paid_in_full], description: 'paid_in_full occurs only if delivery.paid_in_full is set'}
    StageOrEmpty: {oneOf: [{$ref: '#/components/schemas/Stage'}, {const: ''}], description: 'Empty while no vote is known'}
    InvoiceRequest:
      type: object
      additionalProperties: false
      required: [number, amount]
      properties:
        number: {type: string, description: 'Up to 140 bytes of printable text; the note of its payments'}
        amount: {$ref: '#/components/schemas/Decimal'}
        asset: {type: string, description: 'Address or symbol; by default the network''s first'}
        payee: {$ref: '#/components/schemas/Address', description: 'One of the wallet''s accounts; by default the first'}
        expires_in_seconds: {type: integer, minimum: 0, maximum: 4294967295, default: 3600, description: '0 for never'}
    Invoice:
      type: object
      additionalProperties: false
      required: [schema, number, state, uri, link, payee, asset, symbol, decimals, amount, paid, refunded, open, excess, made_unix_micros, expires, removed]
      properties:
        schema: {const: allegro.invoice/v1}
        number: {type: string}
        state: {$ref: '#/components/schemas/InvoiceState'}
        uri: {type: string, description: 'The payment request, for the customer''s wallet'}
        link: {$ref: '#/components/schemas/TextOrNull', description: 'The checkout page, for the customer''s browser; null unless client.page is set'}
        payee: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        symbol: {$ref: '#/components/schemas/TextOrNull'}
        decimals: {type: [integer, 'null'], minimum: 0}
        amount: {$ref: '#/components/schemas/Decimal'}
        paid: {$ref: '#/components/schemas/Decimal'}
        refunded: {$ref: '#/components/schemas/Decimal'}
        open: {$ref: '#/components/schemas/Decimal'}
        excess: {$ref: '#/components/schemas/Decimal', description: 'Paid beyond the amount and not refunded'}
        made_unix_micros: {$ref: '#/components/schemas/Decimal'}
        expires: {$ref: '#/components/schemas/DecimalOrNull', description: 'Chain seconds; null for never'}
        removed: {type: boolean}
        orders: {type: array, items: {$ref: '#/components/schemas/Order'}, description: 'Left out in lists and events'}
        refunds: {type: array, items: {$ref: '#/components/schemas/Refund'}, description: 'Left out in lists and events'}
    Invoices:
      type: object
      additionalProperties: false
      required: [schema, invoices, next_cursor]
      properties:
        schema: {const: allegro.invoices/v1}
        invoices: {type: array, items: {$ref: '#/components/schemas/Invoice'}}
        next_cursor: {$ref: '#/components/schemas/TextOrNull'}
    Orders:
      type: object
      additionalProperties: false
      required: [schema, orders, next_cursor]
      properties:
        schema: {const: allegro.orders/v1}
        orders: {type: array, items: {$ref: '#/components/schemas/Order'}}
        next_cursor: {$ref: '#/components/schemas/TextOrNull'}
    Order:
      type: object
      additionalProperties: false
      required: [schema, tx_id, payer, payee, asset, symbol, decimals, amount, note_hash, request, state, stage, at, rule, reason, messages, note_text, paid_unix_micros]
      properties:
        schema: {const: allegro.order_state/v1}
        tx_id: {$ref: '#/components/schemas/Hash'}
        payer: {$ref: '#/components/schemas/Address'}
        payee: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        symbol: {$ref: '#/components/schemas/TextOrNull'}
        decimals: {type: [integer, 'null'], minimum: 0}
        amount: {$ref: '#/components/schemas/Decimal'}
        note_hash: {$ref: '#/components/schemas/HashOrNull'}
        request: {oneOf: [{$ref: '#/components/schemas/Match'}, {type: 'null'}], description: 'The invoice that the order pays; null if there is none, and while the order is waiting'}
        state: {$ref: '#/components/schemas/OrderState'}
        stage: {$ref: '#/components/schemas/StageOrEmpty'}
        at: {$ref: '#/components/schemas/Stage', description: 'The stage that the acceptance policy requires'}
        rule: {type: integer, description: 'Number of the matching policy rule, starting at 1; 0 if none matches'}
        reason: {type: string}
        messages: {type: array, items: {$ref: '#/components/schemas/OrderMessage'}}
        transfer: {$ref: '#/components/schemas/Transfer', description: 'Present only if the order arrived as an ordinary transfer on the chain'}
        note_text: {$ref: '#/components/schemas/TextOrNull', description: 'The payer''s note or the transfer''s memo; null if its text is unknown'}
        paid_unix_micros: {$ref: '#/components/schemas/DecimalOrNull', description: 'Time of the payment''s QC or block; null while the order is waiting'}
        refunds: {type: array, items: {$ref: '#/components/schemas/Refund'}, description: 'The refunds of this one order; left out in lists'}
    Match:
      type: object
      additionalProperties: false
      required: [note, amount, paid_before, verdict, late]
      properties:
        note: {type: string, description: 'The number of the invoice'}
        amount: {$ref: '#/components/schemas/Decimal'}
        paid_before: {$ref: '#/components/schemas/Decimal'}
        verdict: {enum: [exact, under, over, double, wrong_asset]}
        late: {type: boolean, description: 'It was paid after the invoice had expired'}
        removed: {const: true, description: 'The invoice had been removed. Messages then have no request'}
    OrderMessage:
      type: object
      additionalProperties: false
      required: [message_id, kind, made_unix_micros, delivered_unix_micros, attempts, problem]
      properties:
        message_id: {type: string}
        kind: {$ref: '#/components/schemas/MessageKind'}
        made_unix_micros: {$ref: '#/components/schemas/Decimal'}
        delivered_unix_micros: {$ref: '#/components/schemas/DecimalOrNull', description: 'When the webhook or command acknowledged it; event streams do not count'}
        attempts: {$ref: '#/components/schemas/Decimal'}
        problem: {$ref: '#/components/schemas/TextOrNull'}
    Message:
      type: object
      additionalProperties: false
      required: [schema, message_id, kind, tx_id, payer, payee, asset, amount, note, request, stage, rule, reason, height, unix_micros, qc]
      properties:
        schema: {const: allegro.order/v1}
        message_id: {type: string}
        kind: {$ref: '#/components/schemas/MessageKind'}
        tx_id: {$ref: '#/components/schemas/Hash'}
        payer: {$ref: '#/components/schemas/Address'}
        payee: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        amount: {$ref: '#/components/schemas/Decimal'}
        note: {$ref: '#/components/schemas/Hash', description: 'SHA-256 of the payer''s text, or zeros'}
        request: {oneOf: [{$ref: '#/components/schemas/Match'}, {type: 'null'}]}
        stage: {$ref: '#/components/schemas/Stage'}
        rule: {type: integer}
        reason: {type: string}
        height: {$ref: '#/components/schemas/Decimal'}
        unix_micros: {$ref: '#/components/schemas/Decimal'}
        paid_unix_micros: {$ref: '#/components/schemas/Decimal', description: 'Time of the payment''s QC or block; absent in messages of older versions'}
        qc: {oneOf: [{$ref: '#/components/schemas/QCFile'}, {type: 'null'}]}
        transfer: {$ref: '#/components/schemas/Transfer', description: 'Present only if the order arrived as an ordinary transfer on the chain'}
        note_text: {type: string, description: 'The payer''s note, if its text had arrived when the message was created'}
    Transfer:
      type: object
      additionalProperties: false
      required: [tx_hash, log_index, block, memo]
      properties:
        tx_hash: {$ref: '#/components/schemas/Hash'}
        log_index: {$ref: '#/components/schemas/Decimal'}
        block: {$ref: '#/components/schemas/Decimal'}
        memo: {$ref: '#/components/schemas/Hash', description: 'Zeros for none'}
    PayRequest:
      type: object
      additionalProperties: false
      properties:
        request: {type: string, description: 'The URI of a payment request, instead of to, asset and note'}
        to: {$ref: '#/components/schemas/Address'}
        amount: {$ref: '#/components/schemas/DecimalOrAll', description: 'For a payment request, by default what this wallet has not paid of it. Only a payout can have all'}
        payout: {type: boolean, description: 'Pay out of the vault, to the payee''s ordinary account'}
        asset: {type: string, description: 'Address or symbol; by default the network''s first'}
        note: {type: string}
        from: {$ref: '#/components/schemas/Address', description: 'One of the wallet''s accounts; by default the first'}
    RefundRequest:
      type: object
      additionalProperties: false
      properties:
        amount: {$ref: '#/components/schemas/Decimal', description: 'By default the whole refundable amount'}
        asset: {type: string, description: 'Address or symbol; by default the invoice''s'}
        payer: {$ref: '#/components/schemas/Address', description: 'The payer to refund; required if several accounts have paid'}
        to: {$ref: '#/components/schemas/Address', description: 'Destination, by default the payer; required if the money came by an ordinary transfer'}
        excess: {type: boolean, description: 'Refund only what was paid beyond the invoice''s amount, by default to the last payer. Leave out amount'}
    AssignRequest:
      type: object
      additionalProperties: false
      required: [number]
      properties:
        number: {type: string, description: 'The number of the invoice'}
    Refund:
      type: object
      additionalProperties: false
      required: [tx_id, key, payer, to, asset, symbol, decimals, amount, state, stage, made_unix_micros]
      properties:
        tx_id: {$ref: '#/components/schemas/Hash'}
        order_tx_id: {$ref: '#/components/schemas/Hash', description: 'Present only in the refund of one order'}
        key: {$ref: '#/components/schemas/TextOrNull'}
        payer: {$ref: '#/components/schemas/Address'}
        to: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        symbol: {$ref: '#/components/schemas/TextOrNull'}
        decimals: {type: [integer, 'null'], minimum: 0}
        amount: {$ref: '#/components/schemas/Decimal'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Paid to the network in addition to the amount; left out if zero'}
        state: {enum: [sent, final, conflicted, void]}
        stage: {$ref: '#/components/schemas/StageOrEmpty'}
        made_unix_micros: {$ref: '#/components/schemas/Decimal'}
    DecimalOrAll: {type: string, pattern: '^(0|[1-9][0-9]*|all)$'}
    VaultRequest:
      type: object
      additionalProperties: false
      required: [amount]
      properties:
        amount: {$ref: '#/components/schemas/DecimalOrAll', description: 'With all, everything that is not needed for fees'}
        asset: {type: string, description: 'Address or symbol; by default the network''s first'}
        from: {$ref: '#/components/schemas/Address', description: 'One of the wallet''s accounts; by default the first'}
    ExitRequest:
      type: object
      additionalProperties: false
      required: [step]
      properties:
        step: {enum: [request, complete]}
        asset: {type: string, description: 'Address or symbol; by default the network''s first'}
        from: {$ref: '#/components/schemas/Address', description: 'One of the wallet''s accounts; by default the first'}
    VaultResult:
      type: object
      additionalProperties: false
      required: [schema, vault, account, chain_tx_hash, amount, exit_time, done_before]
      properties:
        schema: {const: allegro.vault/v1}
        vault: {$ref: '#/components/schemas/Address'}
        account: {$ref: '#/components/schemas/Address'}
        chain_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: 'Null if the exit was already pending'}
        amount: {$ref: '#/components/schemas/DecimalOrNull', description: 'Deposited or paid out; null for the request of an exit'}
        exit_time: {$ref: '#/components/schemas/DecimalOrNull', description: 'Chain seconds from which a requested exit can be completed'}
        exit_reserve: {$ref: '#/components/schemas/Decimal', description: 'Left outside by a deposit, for the gas of an exit'}
        done_before: {type: boolean, description: 'True if an earlier request with this key sent the transaction'}
    Account:
      type: object
      additionalProperties: false
      required: [schema, address, in_use]
      properties:
        schema: {const: allegro.account/v1}
        address: {$ref: '#/components/schemas/Address'}
        in_use: {const: true}
    Accounts:
      type: object
      additionalProperties: false
      required: [schema, accounts]
      properties:
        schema: {const: allegro.client_accounts/v1}
        accounts: {type: array, items: {$ref: '#/components/schemas/Address'}}
    Payments:
      type: object
      additionalProperties: false
      required: [schema, payments, next_cursor]
      properties:
        schema: {const: allegro.txs/v1}
        payments: {type: array, items: {$ref: '#/components/schemas/Payment'}}
        next_cursor: {$ref: '#/components/schemas/TextOrNull'}
    SignedDecimal: {type: string, pattern: '^-?(0|[1-9][0-9]*)$'}
    Balance:
      type: object
      additionalProperties: false
      required: [schema, account, asset, symbol, decimals, confirmed, certified_in, certified_out, spendable, spendable_in_all, height]
      properties:
        schema: {const: allegro.balance/v1}
        account: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        symbol: {type: string}
        decimals: {type: integer, minimum: 0}
        confirmed: {$ref: '#/components/schemas/Decimal', description: 'Balance on the chain, or in the vault if the network has one'}
        certified_in: {$ref: '#/components/schemas/Decimal', description: 'Pending credits with a QC'}
        certified_out: {$ref: '#/components/schemas/Decimal', description: 'Pending payments of the account, with their fees'}
        spendable: {$ref: '#/components/schemas/SignedDecimal', description: 'Most that the next payment can spend, including its fee'}
        spendable_in_all: {$ref: '#/components/schemas/SignedDecimal', description: 'Most that several consecutive payments can spend; a single one can cite at most 8 incoming payments'}
        height: {$ref: '#/components/schemas/Decimal', description: 'Height of the finalized block at which the balance was read'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Fee for every payment. Omitted if 0'}
        surcharge: {$ref: '#/components/schemas/Decimal', description: 'Additional fee for a payment that creates state on the chain. Omitted if 0'}
        outside: {$ref: '#/components/schemas/Decimal', description: 'Balance outside the vault. Omitted in a network without a vault'}
        exiting: {const: true, description: 'Present only while an exit from the vault is pending; nothing is spendable then'}
    DailyLimit:
      type: object
      additionalProperties: false
      required: [schema, assets]
      properties:
        schema: {const: allegro.daily_limit/v1}
        assets: {type: array, items: {$ref: '#/components/schemas/AssetLimit'}}
    AssetLimit:
      type: object
      additionalProperties: false
      required: [asset, symbol, decimals, limit, left]
      properties:
        asset: {$ref: '#/components/schemas/Address'}
        symbol: {type: string}
        decimals: {type: integer}
        limit: {$ref: '#/components/schemas/Decimal', description: 'Maximum for any period of 24 hours'}
        left: {$ref: '#/components/schemas/Decimal'}
    # The following schemas are shared with the aggregator's API.
    Payment:
      type: object
      additionalProperties: false
      required: [schema, tx_id, from, to, asset, symbol, decimals, amount, fee, seq, parents, valid_before, deadline, deadline_complete, restart, note, committee_id, raw, home, stage, guarantee, why, first_seen_unix_micros, certified_unix_micros, latency_micros, height_at_qc, lead_micros, queued_unix_micros, included_unix_micros, included_height, finalized_unix_micros, chain_tx_hash, stage_evidence, timeline, votes, weight, threshold, total, signers, waiting, heads]
      properties:
        schema: {const: allegro.tx/v1}
        tx_id: {$ref: '#/components/schemas/Hash'}
        from: {$ref: '#/components/schemas/Address'}
        to: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        symbol: {$ref: '#/components/schemas/TextOrNull'}
        decimals: {type: [integer, 'null'], minimum: 0}
        amount: {$ref: '#/components/schemas/Decimal'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Paid by the payer in addition to the amount'}
        seq: {$ref: '#/components/schemas/Decimal'}
        parents: {type: array, items: {$ref: '#/components/schemas/Hash'}}
        valid_before: {$ref: '#/components/schemas/Decimal'}
        deadline: {$ref: '#/components/schemas/Decimal', description: 'Chain seconds before which a block must execute it: the earliest valid_before in its pending closure, at most the end of its committee''s epoch'}
        deadline_complete: {type: boolean, description: 'False if a part of the closure is unknown or not certified: the deadline may be earlier then'}
        restart: {$ref: '#/components/schemas/Decimal'}
        note: {$ref: '#/components/schemas/HashOrNull', description: 'SHA-256 of the payer''s text'}
        committee_id: {$ref: '#/components/schemas/Hash'}
        raw: {$ref: '#/components/schemas/Bytes', description: 'FastPayTx: the signed envelope and the payer''s signature'}
        home: {$ref: '#/components/schemas/TextOrNull', description: 'With sub-block lanes, the only validator whose node can settle the payment'}
        stage: {oneOf: [{$ref: '#/components/schemas/Stage'}, {type: 'null'}]}
        guarantee: {type: string, description: 'none, conditional, secured (in a vault: lost only if no block executes it before its deadline, or if the issuer freezes a payer in its closure) or final'}
        why: {type: string}
        first_seen_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        certified_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        latency_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        height_at_qc: {$ref: '#/components/schemas/DecimalOrNull'}
        lead_micros: {$ref: '#/components/schemas/DecimalOrNull', description: 'Time from the QC to the next block; null until that block is seen, and permanently if the wallet was not running then'}
        queued_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        included_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        included_height: {$ref: '#/components/schemas/DecimalOrNull'}
        finalized_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        chain_tx_hash: {$ref: '#/components/schemas/HashOrNull'}
        stage_evidence: {oneOf: [{$ref: '#/components/schemas/StageEvidence'}, {type: 'null'}]}
        timeline: {type: array, items: {$ref: '#/components/schemas/TimelineEvent'}}
        votes: {type: array, items: {$ref: '#/components/schemas/Vote'}}
        weight: {type: integer, minimum: 0}
        threshold: {type: integer, minimum: 0}
        total: {type: integer, minimum: 0}
        signers: {type: array, items: {type: string}}
        waiting: {type: array, items: {$ref: '#/components/schemas/Waiting'}}
        heads: {type: array, items: {$ref: '#/components/schemas/ValidatorHead'}}
        paid_before: {type: boolean, description: 'Only in the response to a POST. True if an earlier request made the payment, and nothing was signed now'}
        note_delivery: {enum: [sent, pending, no_key, unfit, failed], description: 'Present only if this wallet had the text of a note to send. With the last three values the payee receives only its hash'}
    Hash: {type: string, pattern: '^0x[0-9a-f]{64}$'}
    Address: {type: string, pattern: '^0x[0-9a-fA-F]{40}$'}
    Error:
      type: object
      additionalProperties: false
      required: [error, code]
      properties:
        error: {type: string, description: 'Human-readable message'}
        code: {type: string, description: 'A reject code of the protocol or one of this API, in capitals'}
        hint: {type: string, description: 'Suggested remedy'}
        details: {type: object}
        fields: {$ref: '#/components/schemas/ErrorFields'}
    ErrorFields:
      type: object
      additionalProperties: false
      description: The numbers in the message of a reject code, such as INSUFFICIENT_FUNDS. Read them here instead of parsing the message
      required: [template]
      properties:
        template: {type: string, description: 'The message, with {name} in place of each amount and time'}
        amounts: {type: object, additionalProperties: {type: string, pattern: '^-?(0|[1-9][0-9]*)$'}, description: 'Token units by name. INSUFFICIENT_FUNDS has spendable, which can be negative, needed, confirmed, certified_in and certified_out'}
        times: {type: object, additionalProperties: {type: integer, minimum: 0}, description: 'Chain times in Unix seconds by name, such as until'}
    Stage: {enum: [ACCEPTED, CERTIFIED, QUEUED_ONCHAIN, INCLUDED, FINALIZED, REJECTED, EXPIRED, FAILED, CONFLICTED]}
    Decimal: {type: string, pattern: '^(0|[1-9][0-9]*)$'}
    TextOrNull: {type: [string, 'null']}
    DecimalOrNull: {type: [string, 'null'], pattern: '^-?(0|[1-9][0-9]*)$'}
    HashOrNull: {type: [string, 'null'], pattern: '^0x[0-9a-f]{64}$'}
    QCFile:
      type: object
      additionalProperties: false
      required: [schema, tx_id, qc, view]
      properties:
        schema: {const: allegro.qc/v1}
        tx_id: {$ref: '#/components/schemas/Hash'}
        qc: {$ref: '#/components/schemas/Bytes', description: 'Canonical RLP'}
        view: {$ref: '#/components/schemas/QCView'}
    Bytes: {type: string, pattern: '^0x([0-9a-f]{2})+$'}
    StageEvidence:
      type: object
      additionalProperties: false
      description: The on-chain facts that determine the stage
      required: [cause, block, block_hash, block_time, chain_tx_hash, outflow_tx_hash, parent, claimant, receipt]
      properties:
        cause: {enum: [settled, before_parent, reverted, out_of_gas, outflow, slot_taken, receive_policy, redirected, unused]}
        block: {$ref: '#/components/schemas/Decimal', description: 'The block that used the slot or, if none has, the finalized block at which the slot was found unused'}
        block_hash: {$ref: '#/components/schemas/Hash'}
        block_time: {$ref: '#/components/schemas/Decimal'}
        chain_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: The transaction that used the slot}
        outflow_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: 'For outflow, the transaction that moved the money away'}
        parent: {$ref: '#/components/schemas/HashOrNull', description: 'For before_parent, the payment that had not been executed; for unused, the expired predecessor'}
        claimant: {$ref: '#/components/schemas/TextOrNull', description: 'For receive_policy, the only account that can claim the money'}
        receipt: {$ref: '#/components/schemas/TextOrNull', description: 'For receive_policy, the receipt that the claim requires, as 0x-hex'}
    TimelineEvent:
      type: object
      additionalProperties: false
      required: [event, unix_micros, height, validator]
      properties:
        event: {enum: [first_seen, vote, certified, queued, included, finalized, rejected, expired, failed, conflicted]}
        unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        height: {$ref: '#/components/schemas/DecimalOrNull', description: Chain height at that time}
        validator: {$ref: '#/components/schemas/TextOrNull', description: Set for a vote}
    Vote:
      type: object
      additionalProperties: false
      required: [validator, index, weight, seen_unix_micros]
      properties:
        validator: {type: string}
        index: {type: integer, minimum: 0}
        weight: {type: integer, minimum: 0}
        seen_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
    Waiting:
      type: object
      additionalProperties: false
      required: [validator, code, problem]
      properties:
        validator: {type: string}
        code: {$ref: '#/components/schemas/TextOrNull', description: 'Code of the validator''s last refusal'}
        problem: {$ref: '#/components/schemas/TextOrNull'}
    ValidatorHead:
      type: object
      additionalProperties: false
      required: [validator, height, finalized_height, time]
      properties:
        validator: {type: string}
        height: {$ref: '#/components/schemas/Decimal'}
        finalized_height: {$ref: '#/components/schemas/Decimal'}
        time: {$ref: '#/components/schemas/Decimal', description: 'The validator''s current time, in chain seconds'}
    QCView:
      type: object
      additionalProperties: false
      required: [chain_id, committee_id, epoch, payer, payee, asset, amount, seq, parents, valid_before, restart, note, signers, weight, threshold, total]
      properties:
        chain_id: {$ref: '#/components/schemas/Decimal'}
        committee_id: {$ref: '#/components/schemas/Hash'}
        epoch: {$ref: '#/components/schemas/Decimal'}
        payer: {$ref: '#/components/schemas/Address'}
        payee: {$ref: '#/components/schemas/Address'}
        asset: {$ref: '#/components/schemas/Address'}
        amount: {$ref: '#/components/schemas/Decimal'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Left out if 0'}
        seq: {$ref: '#/components/schemas/Decimal'}
        parents: {type: array, items: {$ref: '#/components/schemas/Hash'}}
        valid_before: {$ref: '#/components/schemas/Decimal'}
        restart: {$ref: '#/components/schemas/Decimal'}
        note: {$ref: '#/components/schemas/Hash'}
        signers: {type: array, items: {$ref: '#/components/schemas/QCSigner'}}
        weight: {type: integer, minimum: 0}
        threshold: {type: integer, minimum: 0}
        total: {type: integer, minimum: 0}
    QCSigner:
      type: object
      additionalProperties: false
      required: [index, key, weight]
      properties:
        index: {type: integer, minimum: 0}
        key: {$ref: '#/components/schemas/Hash'}
        weight: {type: integer, minimum: 0}
