openapi: 3.1.0
info:
  title: Allegro aggregator
  version: "1"
  license:
    name: MIT
    identifier: MIT
  description: |
    The HTTP API of an Allegro aggregator, for clients that do not run a peer. Clients need not trust it: payments,
    votes and quorum certificates (QCs) include their signed bytes, and a wallet recomputes every hash that it signs.

    Amounts are token units. Amounts, heights, sequence numbers and times in microseconds are decimal strings;
    `*_unix_micros` fields use this aggregator's clock, and chain times are in seconds. Hashes and keys are lower-case
    0x-hex, and addresses carry their EIP-55 checksum. Unknown values are null. Payment data is written to disk
    before it is served.

    A `Host` header must be an IP address, localhost or a configured name. Cross-origin requests require a configured
    origin. An IP address that exceeds its rate limit receives 429, and a body above 64 KiB receives 413.
servers:
  - url: /
tags:
  - {name: payments, description: 'Making and tracking payments'}
  - {name: chain, description: Blocks and transfers from the aggregator's chain node}
  - {name: network, description: 'The network, its committee and this peer'}
  - {name: events, description: 'Live updates'}
  - {name: demo, description: 'Only while `allegro demo` runs'}
  - {name: operation, description: 'Health, metrics, version'}
paths:
  /api/v1/submit-raw-tx:
    post:
      operationId: submitRawTx
      tags: [payments]
      summary: Submits a signed payment to the validators
      description: |
        Resending the same bytes is safe: they are the same payment. If no validator voted and at least one refused, the
        response has the code and HTTP status of the first refusal, and all refusals in `details.rejects`.
        NOT_PAYMENT_TX means that the transaction is not a payment or does not match its envelope. Without an envelope,
        it means that this aggregator expects a different payment next in the payer's lane.

        Five refusals concern fees and settlement, and all are retryable. FEE_TOO_LOW (402): the fee is below the one
        that this payment requires. SPONSOR_UNFUNDED (503): the validator cannot pay the gas. BUDGET_EXHAUSTED (503): it
        has used up its hourly gas budget. PAYER_LIMIT (429): the payer has reached its hourly limit.
        SETTLEMENT_BACKLOG (503): the chain would not settle the payment well before its deadline.
      parameters:
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/TimeoutMS'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/SubmitRequest'}}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Submitted'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/prepare:
    post:
      operationId: preparePayment
      tags: [payments]
      summary: Plans an account's next payment for its wallet to sign
      description: |
        The wallet recomputes `tx_id` from the envelope, and the transaction from both, before it signs `signing_hash`.
        It then sends the signed transaction and the envelope to submit-raw-tx. No funds are reserved. While a signed
        payment is waiting for a quorum, a second plan for its slot is refused with TEMPORARY_UNAVAILABLE.

        The payer is debited `amount` plus `fee`; INSUFFICIENT_FUNDS (402) means that the account does not cover both.
        The wallet checks the fee in the envelope against the network file and its own maximum before it signs.

        A repeated `Idempotency-Key` returns the same payment, even after a restart, and `stage` shows whether it was
        submitted. A payment that failed or expired is planned again. KEY_REUSED (422): the key belongs to another payment.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/PrepareRequest'}}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Prepared'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments:
    get:
      operationId: listPayments
      tags: [payments]
      summary: Lists payments, newest first
      parameters:
        - {$ref: '#/components/parameters/Stage'}
        - {$ref: '#/components/parameters/AddressQuery'}
        - {$ref: '#/components/parameters/SinceDate'}
        - {$ref: '#/components/parameters/UntilDate'}
        - name: hash
          in: query
          description: Only payments whose note, chain transaction or block has this hash. A note's hash is the SHA-256 of its text.
          schema: {$ref: '#/components/schemas/Hash'}
        - name: block
          in: query
          description: Only payments with this included_height.
          schema: {type: integer, minimum: 1}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Payments'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}:
    get:
      operationId: getPayment
      tags: [payments]
      summary: Returns the details of a payment
      parameters:
        - {$ref: '#/components/parameters/ID'}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Payment'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}/certificates:
    get:
      operationId: getCertificates
      tags: [payments]
      summary: Returns the votes for a payment with their signed bytes
      parameters:
        - {$ref: '#/components/parameters/ID'}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Certificates'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}/qc:
    get:
      operationId: getQC
      tags: [payments]
      summary: Returns the QC of a payment
      description: |
        The JSON response is the file that `allegro qc get` writes and `allegro qc verify` reads. With `depth`, it lists
        the files of the payment and of the payments that it depends on. `Accept: application/octet-stream` selects the
        canonical bytes. NO_QC (409) means that the payment has no QC yet.
      parameters:
        - {$ref: '#/components/parameters/ID'}
        - {$ref: '#/components/parameters/Depth'}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {oneOf: [{$ref: '#/components/schemas/QCFile'}, {$ref: '#/components/schemas/QCs'}]}}
            application/octet-stream: {schema: {type: string, contentMediaType: application/octet-stream}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/tx/{hash}/status:
    get:
      operationId: getStatus
      tags: [payments]
      summary: Returns the status of a payment
      description: |
        A short summary. /payments/{id} returns all details.
      parameters:
        - {$ref: '#/components/parameters/TxHash'}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Status'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/accounts/{address}:
    get:
      operationId: getAccount
      tags: [payments]
      summary: Returns an account's confirmed and spendable balances
      parameters:
        - {$ref: '#/components/parameters/AddressPath'}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Account'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/accounts/{address}/received:
    get:
      operationId: getReceived
      tags: [chain]
      summary: Adds up the ordinary transfers that an account has received with a memo
      description: |
        Allegro payments and transfers below the asset's minimum amount are excluded.
        One call reads at most 100,000 final blocks, and repeating the call continues from there.
        The status is 404 if the aggregator's chain node has pruned the logs of that period.
      parameters:
        - {$ref: '#/components/parameters/AddressPath'}
        - {name: asset, in: query, required: true, description: Symbol or address., schema: {type: string}}
        - {name: memo, in: query, required: true, description: 'Up to three comma-separated memos, each 0x and 64 hex digits.', schema: {type: string}}
        - {name: since, in: query, required: true, description: 'Earliest block time: a date in UTC, or a date and time with its zone.', schema: {type: string}}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Received'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/accounts/{address}/invoice:
    get:
      operationId: getInvoiceStatus
      tags: [payments]
      summary: Returns the state of a payment request to an account
      description: |
        The state is derived as in the payee's wallet, from the payments, ordinary transfers and refunds that have the note.
        A payment counts from its QC on, and a transfer from its final block on. The response carries no proof.
      parameters:
        - {$ref: '#/components/parameters/AddressPath'}
        - {name: asset, in: query, required: true, description: Symbol or address., schema: {type: string}}
        - {name: amount, in: query, required: true, description: The requested token units., schema: {type: string}}
        - {name: note, in: query, description: The text of the request's note., schema: {type: string}}
        - {name: payment, in: query, description: 'For a request without a note, the tx id of its payment.', schema: {type: string}}
        - {name: since, in: query, required: true, description: 'Earlier money is ignored: a date in UTC, or a date and time with its zone.', schema: {type: string}}
        - {name: expires, in: query, description: 'The request''s expiry, in the same form.', schema: {type: string}}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/InvoiceStatus'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/chain/head:
    get:
      operationId: getHead
      tags: [chain]
      summary: Returns the latest block
      description: |
        Returns NOT_READY (503) until the chain node has reported a block.
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/ChainHead'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/chain/heads:
    get:
      operationId: listHeads
      tags: [chain]
      summary: Lists recent blocks and when they were first seen
      description: |
        Blocks are sorted by ascending height. The aggregator keeps the last 1,024 that it has seen since it started.
      parameters:
        - {name: from, in: query, description: The lowest height., schema: {type: integer, minimum: 1, default: 1}}
        - {name: limit, in: query, description: Maximum number of blocks., schema: {type: integer, minimum: 1, maximum: 1024, default: 100}}
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Heads'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/committee:
    get:
      operationId: getCommittee
      tags: [network]
      summary: Returns the active committee
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Committee'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/health:
    get:
      operationId: getConditions
      tags: [operation]
      summary: Returns the aggregator's health conditions
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Conditions'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/network:
    get:
      operationId: getNetwork
      tags: [network]
      summary: Returns the network file
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Network'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/p2p/self:
    get:
      operationId: getSelf
      tags: [network]
      summary: Returns this peer's id and addresses
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Self'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/p2p/peers:
    get:
      operationId: getPeers
      tags: [network]
      summary: Lists the peers that this peer knows
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Peers'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/p2p/topics:
    get:
      operationId: getTopics
      tags: [network]
      summary: Lists the gossip topics that this peer has joined
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Topics'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/events:
    get:
      operationId: getEvents
      tags: [events]
      summary: Streams changes
      description: |
        Server-sent events: `payment` with a Payment, `head` with a Head, `validator_head` with a ValidatorHead, `peer`
        with a Peer. An event id identifies the aggregator's run and the event's position in it. A client that reconnects
        with an id receives the events that it missed, if they are among the last 10,000. Otherwise the stream starts with
        `reset`, and the client must reload its state. A keep-alive comment is sent every 15 seconds. A client that stops
        reading for 10 seconds is disconnected.
      parameters:
        - {$ref: '#/components/parameters/Types'}
        - {$ref: '#/components/parameters/AddressQuery'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/LastEventID'}
      responses:
        '200':
          description: Success.
          content:
            text/event-stream: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/demo/chained-flow:
    post:
      operationId: playScene
      tags: [demo]
      summary: Plays the demo's scene again
      description: |
        Server-sent events: `step` with a DemoStep, `chain_head` with a ChainHead, then `done` with a DemoDone or
        `error` with a DemoError. Returns NO_DEMO (404) outside a demo, and DEMO_RUNNING (409) if the scene is running.
      responses:
        '200':
          description: Success.
          content:
            text/event-stream: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/demo/accounts:
    get:
      operationId: getDemoAccounts
      tags: [demo]
      summary: Lists the demo's accounts, whose keys are public
      description: |
        Returns NO_DEMO (404) outside a demo.
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/DemoAccounts'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/demo/take-back:
    get:
      operationId: getDemoTakeBack
      tags: [demo]
      summary: Returns the first payer's attempts to take its money back in the latest scene
      description: |
        Only a demo with a vault has attempts. Returns NO_DEMO (404) outside a demo.
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/DemoTakeBack'}}
        default: {$ref: '#/components/responses/Error'}
  /healthz:
    get:
      operationId: getHealth
      tags: [operation]
      summary: Checks whether the process is healthy
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Health'}}
        '503':
          description: The process has failed and must be restarted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/healthz:
    get:
      operationId: getHealthV1
      tags: [operation]
      summary: Checks whether the process is healthy
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Health'}}
        '503':
          description: The process has failed and must be restarted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Error'}
  /readyz:
    get:
      operationId: getReadiness
      tags: [operation]
      summary: Checks whether the served data is up to date
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Readiness'}}
        '503':
          description: The aggregator is not ready; the response lists the reasons.
          content: {application/json: {schema: {$ref: '#/components/schemas/Readiness'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/readyz:
    get:
      operationId: getReadinessV1
      tags: [operation]
      summary: Checks whether the served data is up to date
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Readiness'}}
        '503':
          description: The aggregator is not ready; the response lists the reasons.
          content: {application/json: {schema: {$ref: '#/components/schemas/Readiness'}}}
        default: {$ref: '#/components/responses/Error'}
  /version:
    get:
      operationId: getVersion
      tags: [operation]
      summary: Returns the program's name and version
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Version'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/version:
    get:
      operationId: getVersionV1
      tags: [operation]
      summary: Returns the program's name and version
      responses:
        '200':
          description: Success.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Version'}}
        default: {$ref: '#/components/responses/Error'}
  /metrics:
    get:
      operationId: getMetrics
      tags: [operation]
      summary: Returns metrics for Prometheus
      responses:
        '200':
          description: Success.
          content:
            text/plain: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/metrics:
    get:
      operationId: getMetricsV1
      tags: [operation]
      summary: Returns metrics for Prometheus
      responses:
        '200':
          description: Success.
          content:
            text/plain: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /openapi.yaml:
    get:
      operationId: getOpenAPI
      tags: [operation]
      summary: Returns this document
      responses:
        '200':
          description: Success.
          content:
            application/yaml: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/openapi.yaml:
    get:
      operationId: getOpenAPIV1
      tags: [operation]
      summary: Returns this document
      responses:
        '200':
          description: Success.
          content:
            application/yaml: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
components:
  parameters:
    ID: {name: id, in: path, required: true, description: Tx id or hash of the chain transaction, schema: {$ref: '#/components/schemas/Hash'}}
    TxHash: {name: hash, in: path, required: true, description: Tx id or hash of the chain transaction, schema: {$ref: '#/components/schemas/Hash'}}
    AddressPath: {name: address, in: path, required: true, schema: {$ref: '#/components/schemas/Address'}}
    AddressQuery: {name: address, in: query, description: Payer or payee, schema: {$ref: '#/components/schemas/Address'}}
    Stage: {name: stage, in: query, description: Case-insensitive stage name, schema: {type: string}}
    SinceDate: {name: since, in: query, description: 'Only payments first seen at or after this time: a date in UTC, or a date and time with its zone', schema: {type: string}}
    UntilDate: {name: until, in: query, description: 'Only payments first seen before this time', schema: {type: string}}
    Limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
    Cursor: {name: cursor, in: query, description: The next_cursor of the previous page, schema: {type: string}}
    Depth: {name: depth, in: query, description: How many levels of parents to add, schema: {type: integer, minimum: 0, maximum: 32, default: 0}}
    Wait: {name: wait, in: query, description: Delays the response until a QC has formed or the timeout has passed, schema: {const: certified}}
    TimeoutMS: {name: timeout_ms, in: query, description: Maximum time to wait, schema: {type: integer, minimum: 1, maximum: 30000, default: 5000}}
    Types: {name: types, in: query, description: 'Comma-separated event types: payment, head, validator_head, peer', schema: {type: string}}
    Since: {name: since, in: query, description: Id of the last event received, schema: {type: string}}
    IdempotencyKey: {name: Idempotency-Key, in: header, description: 'An unguessable key that the payer chooses for this payment: 1 to 128 bytes of printable ASCII. Quote it if it contains a space, comma or semicolon', schema: {type: string}}
    LastEventID: {name: Last-Event-ID, in: header, description: Id of the last event received, schema: {type: string}}
  responses:
    Error:
      description: An error.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Hash: {type: string, pattern: '^0x[0-9a-f]{64}$'}
    Address: {type: string, pattern: '^0x[0-9a-fA-F]{40}$'}
    Bytes: {type: string, pattern: '^0x([0-9a-f]{2})+$'}
    Decimal: {type: string, pattern: '^(0|[1-9][0-9]*)$'}
    DecimalOrNull: {type: [string, 'null'], pattern: '^-?(0|[1-9][0-9]*)$'}
    HashOrNull: {type: [string, 'null'], pattern: '^0x[0-9a-f]{64}$'}
    TextOrNull: {type: [string, 'null']}
    Stage: {enum: [ACCEPTED, CERTIFIED, QUEUED_ONCHAIN, INCLUDED, FINALIZED, REJECTED, EXPIRED, FAILED, CONFLICTED]}
    CompatStage: {enum: [STAGE_UNSPECIFIED, ACCEPTED, CERTIFIED, QUEUED_ONCHAIN, INCLUDED, FINALIZED, REJECTED, EXPIRED, FAILED, CONFLICTED]}
    Error:
      type: object
      additionalProperties: false
      required: [error, code]
      properties:
        error: {type: string, description: 'Human-readable message'}
        code:
          type: string
          description: |
            A code of this API or a reject code of the protocol: INVALID_FORMAT, WRONG_CHAIN, WRONG_COMMITTEE, EXPIRED,
            NOT_PAYMENT_TX, RECEIVE_POLICY, NONCE_SEQ_TOO_LOW, NONCE_SEQ_TOO_HIGH, EQUIVOCATION, INSUFFICIENT_FUNDS,
            MISSING_PARENT_QC, INVALID_PARENT_QC, TEMPORARY_UNAVAILABLE, FEE_TOO_LOW, SPONSOR_UNFUNDED,
            BUDGET_EXHAUSTED, PAYER_LIMIT or SETTLEMENT_BACKLOG. Later versions may add codes.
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
    SubmitRequest:
      type: object
      additionalProperties: false
      required: [signed_tx]
      properties:
        signed_tx: {$ref: '#/components/schemas/Bytes', description: 'Tempo transaction of type 0x76 with its sender''s signature; a sponsor''s is not needed. On a vault network: the FastPayTx, rlp([envelope, signature])'}
        envelope: {type: string, description: 'The payment''s envelope as 0x-hex. If omitted, the aggregator reconstructs it'}
        expiry: {type: integer, minimum: 0, description: 'Chain seconds; must be the signed valid_before'}
        parent_qc_hash: {type: string, description: 'Tx id of a payment that the envelope must cite'}
        client_request_id: {type: string, description: 'Echoed in the response; at most 128 bytes'}
    Reject:
      type: object
      additionalProperties: false
      required: [validator, code, message]
      properties:
        validator: {type: string}
        code: {type: string}
        message: {type: string}
    Submitted:
      type: object
      additionalProperties: false
      required: [tx_hash, stage, cert_count, qc_formed, tx_id, tempo_tx_hash, weight, threshold, rejects, client_request_id]
      properties:
        tx_hash: {$ref: '#/components/schemas/Hash', description: 'The tx id'}
        stage: {$ref: '#/components/schemas/CompatStage'}
        cert_count: {type: integer, minimum: 0}
        qc_formed: {type: boolean}
        tx_id: {$ref: '#/components/schemas/Hash'}
        tempo_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: 'Hash of the chain transaction; null until a block includes it'}
        weight: {type: integer, minimum: 0, description: 'Total weight of the votes'}
        threshold: {type: integer, minimum: 0, description: 'Weight that a QC requires'}
        rejects: {type: array, items: {$ref: '#/components/schemas/Reject'}}
        client_request_id: {$ref: '#/components/schemas/TextOrNull'}
    Status:
      type: object
      additionalProperties: false
      required: [tx_hash, stage, cert_count, qc_formed, tempo_tx_hash, weight, threshold, timeline, rejects]
      properties:
        tx_hash: {$ref: '#/components/schemas/Hash', description: 'The tx id'}
        stage: {$ref: '#/components/schemas/CompatStage'}
        cert_count: {type: integer, minimum: 0}
        qc_formed: {type: boolean}
        qc_hash: {$ref: '#/components/schemas/Hash', description: 'The tx id, once there is a QC'}
        tempo_tx_hash: {$ref: '#/components/schemas/HashOrNull'}
        weight: {type: integer, minimum: 0}
        threshold: {type: integer, minimum: 0}
        timeline: {type: array, items: {$ref: '#/components/schemas/TimelineEvent'}}
        rejects: {type: array, items: {$ref: '#/components/schemas/Reject'}}
    PrepareRequest:
      type: object
      additionalProperties: false
      required: [from, to, amount, asset]
      properties:
        from: {$ref: '#/components/schemas/Address'}
        to: {$ref: '#/components/schemas/Address'}
        amount: {$ref: '#/components/schemas/Decimal'}
        asset: {type: string, description: Address or symbol}
        parents:
          oneOf: [{const: auto}, {type: array, maxItems: 8, items: {$ref: '#/components/schemas/Hash'}}]
          default: auto
          description: The certified incoming payments that fund it; auto cites as few as possible
        note: {type: string, description: Text whose SHA-256 is stored in the payment}
    Prepared:
      type: object
      additionalProperties: false
      required: [tx_id, envelope, envelope_fields, fee, signing_hash, transaction, stage, explain]
      properties:
        tx_id: {$ref: '#/components/schemas/Hash'}
        envelope: {$ref: '#/components/schemas/Bytes', description: 'Canonical RLP'}
        envelope_fields: {$ref: '#/components/schemas/EnvelopeFields'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Token units that the payer pays in addition to the amount; 0 on a network without fees'}
        signing_hash: {$ref: '#/components/schemas/Hash', description: 'keccak256 of transaction, or tx_id on a vault network'}
        transaction: {type: string, pattern: '^0x([0-9a-f]{2})*$', description: 'The sponsored Tempo transaction, encoded for the sender''s signature. It has a second call if the fee is above 0. It is 0x on a vault network'}
        stage: {oneOf: [{$ref: '#/components/schemas/CompatStage'}, {type: 'null'}], description: 'Null if the payment still has to be signed; otherwise the stage of the payment that was already submitted with this key'}
        explain: {type: string, description: 'Human-readable reason for the choice of parents, or the status of a payment that was prepared earlier'}
    EnvelopeFields:
      type: object
      additionalProperties: false
      required: [chain_id, committee_id, asset, sender, seq, prev, recipient, amount, fee, max_fee, parents, valid_before, restart, note]
      properties:
        chain_id: {$ref: '#/components/schemas/Decimal'}
        committee_id: {$ref: '#/components/schemas/Hash'}
        asset: {$ref: '#/components/schemas/Address'}
        sender: {$ref: '#/components/schemas/Address'}
        seq: {$ref: '#/components/schemas/Decimal'}
        prev: {$ref: '#/components/schemas/Hash'}
        recipient: {$ref: '#/components/schemas/Address'}
        amount: {$ref: '#/components/schemas/Decimal'}
        fee: {$ref: '#/components/schemas/Decimal'}
        max_fee: {$ref: '#/components/schemas/Decimal', description: 'Highest gas price, in attodollars'}
        parents: {type: array, items: {$ref: '#/components/schemas/Hash'}}
        valid_before: {$ref: '#/components/schemas/Decimal'}
        restart: {$ref: '#/components/schemas/Decimal'}
        note: {$ref: '#/components/schemas/Hash'}
    Payments:
      type: object
      additionalProperties: false
      required: [schema, payments, next_cursor]
      properties:
        schema: {const: allegro.payments/v1}
        payments: {type: array, items: {$ref: '#/components/schemas/Payment'}}
        next_cursor: {$ref: '#/components/schemas/TextOrNull'}
    Payment:
      type: object
      additionalProperties: false
      required: [schema, tx_id, from, to, asset, symbol, decimals, amount, seq, parents, valid_before, restart, note, committee_id, raw, home, stage, guarantee, why, first_seen_unix_micros, certified_unix_micros, latency_micros, height_at_qc, lead_micros, queued_unix_micros, included_unix_micros, included_height, finalized_unix_micros, chain_tx_hash, stage_evidence, timeline, votes, weight, threshold, total, signers, waiting, heads]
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
        deadline_complete: {type: boolean, description: 'False if a part of the closure is unknown or not certified: the real deadline may be earlier'}
        restart: {$ref: '#/components/schemas/Decimal'}
        note: {$ref: '#/components/schemas/HashOrNull', description: 'SHA-256 of the payer''s text'}
        committee_id: {$ref: '#/components/schemas/Hash'}
        raw: {$ref: '#/components/schemas/Bytes', description: 'FastPayTx: the envelope and the payer''s signature'}
        home: {$ref: '#/components/schemas/TextOrNull', description: 'With sub-block lanes, the only validator whose node can settle the payment'}
        stage: {oneOf: [{$ref: '#/components/schemas/Stage'}, {type: 'null'}]}
        guarantee: {type: string, description: 'none, conditional, secured (in a vault: lost only if no block executes it before its deadline, or if the issuer freezes a payer in its closure) or final'}
        why: {type: string}
        first_seen_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        certified_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        latency_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        height_at_qc: {$ref: '#/components/schemas/DecimalOrNull'}
        lead_micros: {$ref: '#/components/schemas/DecimalOrNull', description: 'Time from the QC to the next block; null until that block is seen, and permanently if it arrived while the aggregator was down'}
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
    StageEvidence:
      type: object
      additionalProperties: false
      description: The chain data that determines the stage
      required: [cause, block, block_hash, block_time, chain_tx_hash, outflow_tx_hash, parent, claimant, receipt]
      properties:
        cause: {enum: [settled, before_parent, reverted, out_of_gas, outflow, slot_taken, receive_policy, redirected, unused]}
        block: {$ref: '#/components/schemas/Decimal', description: 'The block that used the slot, or the finalized block at which the slot was found unused'}
        block_hash: {$ref: '#/components/schemas/Hash'}
        block_time: {$ref: '#/components/schemas/Decimal'}
        chain_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: The transaction that used the slot}
        outflow_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: 'For cause outflow: the transaction that moved the money away'}
        parent: {$ref: '#/components/schemas/HashOrNull', description: 'For cause before_parent: the parent that had not executed yet. For cause unused: the expired predecessor'}
        claimant: {$ref: '#/components/schemas/TextOrNull', description: 'For cause receive_policy: the only account that can claim the money'}
        receipt: {$ref: '#/components/schemas/TextOrNull', description: 'For cause receive_policy: the receipt that the claim requires, as 0x-hex'}
    TimelineEvent:
      type: object
      additionalProperties: false
      required: [event, unix_micros, height, validator]
      properties:
        event: {enum: [first_seen, vote, certified, queued, included, finalized, rejected, expired, failed, conflicted]}
        unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        height: {$ref: '#/components/schemas/DecimalOrNull', description: Latest height that the chain node had reported at that time}
        validator: {$ref: '#/components/schemas/TextOrNull', description: The signer of a vote}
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
        time: {$ref: '#/components/schemas/Decimal', description: 'The validator''s current chain time, in seconds'}
    Certificates:
      type: object
      additionalProperties: false
      required: [schema, tx_id, committee_id, certificates]
      properties:
        schema: {const: allegro.certificates/v1}
        tx_id: {$ref: '#/components/schemas/Hash'}
        committee_id: {$ref: '#/components/schemas/Hash'}
        certificates: {type: array, items: {$ref: '#/components/schemas/Certificate'}}
    Certificate:
      type: object
      additionalProperties: false
      required: [validator, index, weight, seen_unix_micros, key, certificate]
      properties:
        validator: {type: string}
        index: {type: integer, minimum: 0}
        weight: {type: integer, minimum: 0}
        seen_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        key: {$ref: '#/components/schemas/Hash', description: 'The validator''s Ed25519 public key'}
        certificate: {$ref: '#/components/schemas/Bytes', description: 'Canonical RLP'}
    QCFile:
      type: object
      additionalProperties: false
      required: [schema, tx_id, qc, view]
      properties:
        schema: {const: allegro.qc/v1}
        tx_id: {$ref: '#/components/schemas/Hash'}
        qc: {$ref: '#/components/schemas/Bytes', description: 'Canonical RLP'}
        view: {$ref: '#/components/schemas/QCView'}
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
        fee: {$ref: '#/components/schemas/Decimal', description: 'Omitted if 0'}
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
    QCs:
      type: object
      additionalProperties: false
      required: [schema, qcs, missing]
      properties:
        schema: {const: allegro.qcs/v1}
        qcs: {type: array, items: {$ref: '#/components/schemas/QCFile'}}
        missing: {type: array, items: {$ref: '#/components/schemas/Hash'}}
    Account:
      type: object
      additionalProperties: false
      required: [schema, account, balances]
      properties:
        schema: {const: allegro.account/v1}
        account: {$ref: '#/components/schemas/Address'}
        balances: {type: array, items: {$ref: '#/components/schemas/Balance'}}
    SignedDecimal: {type: string, pattern: '^-?(0|[1-9][0-9]*)$'}
    Balance:
      type: object
      additionalProperties: false
      required: [schema, account, asset, symbol, decimals, confirmed, certified_in, certified_out, spendable, spendable_in_all, height, nonce]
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
        nonce: {$ref: '#/components/schemas/Decimal', description: 'Next nonce of the account''s lane on the chain'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Fee for every payment. Omitted if 0'}
        surcharge: {$ref: '#/components/schemas/Decimal', description: 'Additional fee for a payment that creates state on the chain. Omitted if 0'}
        outside: {$ref: '#/components/schemas/Decimal', description: 'Balance outside the vault. Omitted in a network without a vault'}
        exiting: {const: true, description: 'Present only while an exit from the vault is pending; nothing is spendable then'}
    Received:
      type: object
      additionalProperties: false
      required: [schema, finalized, included, complete]
      properties:
        schema: {const: allegro.received/v1}
        finalized: {$ref: '#/components/schemas/Decimal', description: Token units in final blocks}
        included: {$ref: '#/components/schemas/Decimal', description: Token units in blocks that are not final yet}
        complete: {type: boolean, description: False while there are more blocks to read}
    InvoiceStatus:
      type: object
      additionalProperties: false
      description: Amounts are token units
      required: [schema, state, paid, pending, refunded, open, due, excess, entries, complete, problem]
      properties:
        schema: {const: allegro.invoice-status/v1}
        state: {enum: [open, part_paid, paid, part_refunded, refunded, expired]}
        paid: {$ref: '#/components/schemas/Decimal'}
        pending: {$ref: '#/components/schemas/Decimal', description: 'Payments without a QC, and transfers that are not final'}
        refunded: {$ref: '#/components/schemas/Decimal'}
        open: {$ref: '#/components/schemas/Decimal', description: The amount that the payee has yet to receive}
        due: {$ref: '#/components/schemas/Decimal', description: 'The amount to ask for: open minus pending'}
        excess: {$ref: '#/components/schemas/Decimal', description: The amount that the payee keeps beyond the requested one}
        entries: {type: array, items: {$ref: '#/components/schemas/InvoiceEntry'}, description: In the order in which they were counted}
        complete: {type: boolean, description: False if entries may be missing}
        problem: {$ref: '#/components/schemas/TextOrNull', description: 'Why it is incomplete; null if repeating the call continues reading'}
    InvoiceEntry:
      type: object
      additionalProperties: false
      required: [kind, outcome, id, amount, fee, stage, unix_micros]
      properties:
        kind: {enum: [payment, transfer, refund]}
        outcome: {enum: [counted, pending, failed]}
        id: {$ref: '#/components/schemas/Hash', description: 'The tx id, or the hash of a transfer''s transaction'}
        amount: {$ref: '#/components/schemas/Decimal', description: 'Beyond 24 transfers, the smallest are added to their neighbors'}
        fee: {$ref: '#/components/schemas/Decimal'}
        stage: {oneOf: [{$ref: '#/components/schemas/Stage'}, {type: 'null'}]}
        unix_micros: {$ref: '#/components/schemas/Decimal'}
    ChainHead:
      type: object
      additionalProperties: false
      required: [block_height, block_hash, unix_millis, observed_unix_micros, next_block_eta_ms, source]
      properties:
        block_height: {type: integer, minimum: 0}
        block_hash: {$ref: '#/components/schemas/Hash'}
        unix_millis: {type: integer, minimum: 0, description: 'The block''s timestamp'}
        observed_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        next_block_eta_ms: {type: [integer, 'null'], description: 'Negative if the block is late'}
        source: {type: string, description: 'Id of the peer whose chain node reported the block'}
    Heads:
      type: object
      additionalProperties: false
      required: [heads]
      properties:
        heads: {type: array, items: {$ref: '#/components/schemas/Head'}}
    Head:
      type: object
      additionalProperties: false
      required: [height, hash, time, seen_unix_micros]
      properties:
        height: {$ref: '#/components/schemas/Decimal'}
        hash: {$ref: '#/components/schemas/Hash'}
        time: {$ref: '#/components/schemas/Decimal', description: 'The block''s timestamp, in chain seconds'}
        seen_unix_micros: {$ref: '#/components/schemas/Decimal'}
    Committee:
      type: object
      additionalProperties: false
      required: [schema, id, epoch, start, end, members, threshold, total]
      properties:
        schema: {const: allegro.committee/v1}
        id: {$ref: '#/components/schemas/Hash'}
        epoch: {$ref: '#/components/schemas/Decimal'}
        start: {$ref: '#/components/schemas/Decimal'}
        end: {$ref: '#/components/schemas/Decimal'}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        threshold: {type: integer, minimum: 0}
        total: {type: integer, minimum: 0}
    Member:
      type: object
      additionalProperties: false
      required: [index, name, key, weight, sponsor, addresses, reached, peer_id, problem, head]
      properties:
        index: {type: integer, minimum: 0}
        name: {type: string}
        key: {$ref: '#/components/schemas/Hash'}
        weight: {type: integer, minimum: 0}
        sponsor: {$ref: '#/components/schemas/Address'}
        addresses: {type: array, items: {type: string}}
        reached: {type: [boolean, 'null']}
        peer_id: {$ref: '#/components/schemas/TextOrNull'}
        problem: {$ref: '#/components/schemas/TextOrNull'}
        head: {oneOf: [{$ref: '#/components/schemas/ValidatorHead'}, {type: 'null'}]}
    Network:
      type: object
      description: The contents of network.toml, and the identity of this aggregator
      additionalProperties: false
      required: [schema, version, name, chain, asset, fees, limits, committee, successions, digest, demo, role, peer_id]
      properties:
        schema: {const: allegro.network/v1}
        version: {$ref: '#/components/schemas/Decimal'}
        name: {type: string}
        chain: {$ref: '#/components/schemas/NetworkChain'}
        asset: {type: array, items: {$ref: '#/components/schemas/NetworkAsset'}}
        fees: {$ref: '#/components/schemas/NetworkFees'}
        limits: {$ref: '#/components/schemas/NetworkLimits'}
        committee: {type: array, items: {$ref: '#/components/schemas/NetworkCommittee'}}
        successions: {type: array, items: {type: string, pattern: '^0x[0-9a-f]+$'}, description: 'Committees after the last listed one, each signed by its predecessor'}
        recoveries: {type: array, items: {$ref: '#/components/schemas/Hash'}, description: 'Proposal hashes of the successions that have no signatures, because a quorum was lost'}
        digest: {$ref: '#/components/schemas/Hash'}
        demo: {type: boolean, description: 'Whether this is a demo, whose scene can be played again'}
        role: {type: string}
        peer_id: {type: string}
    NetworkChain:
      type: object
      additionalProperties: false
      required: [id, block_time_seconds, finality, lane, fifo]
      properties:
        id: {$ref: '#/components/schemas/Decimal'}
        block_time_seconds: {$ref: '#/components/schemas/Decimal'}
        finality: {type: string}
        lane: {type: string}
        vault: {$ref: '#/components/schemas/Address', description: 'Only with lane vault'}
        vault_version: {$ref: '#/components/schemas/Decimal', description: 'Version of the vault contract. Omitted if 1'}
        fifo: {type: boolean}
    NetworkAsset:
      type: object
      additionalProperties: false
      required: [symbol, address, decimals, min_amount]
      properties:
        symbol: {type: string}
        address: {$ref: '#/components/schemas/Address'}
        decimals: {type: integer, minimum: 0}
        min_amount: {$ref: '#/components/schemas/Decimal'}
    NetworkFees:
      type: object
      additionalProperties: false
      required: [max_fee_per_gas, fee_token]
      properties:
        max_fee_per_gas: {type: array, items: {$ref: '#/components/schemas/Decimal'}}
        fee_token: {$ref: '#/components/schemas/Address'}
    NetworkLimits:
      type: object
      additionalProperties: false
      required: [min_settle_seconds, max_life_seconds, default_life_seconds, sponsored_per_payer_per_hour]
      properties:
        min_settle_seconds: {$ref: '#/components/schemas/Decimal'}
        max_life_seconds: {$ref: '#/components/schemas/Decimal'}
        default_life_seconds: {$ref: '#/components/schemas/Decimal'}
        sponsored_per_payer_per_hour: {$ref: '#/components/schemas/Decimal'}
    NetworkCommittee:
      type: object
      additionalProperties: false
      required: [epoch, start, end, member]
      properties:
        epoch: {$ref: '#/components/schemas/Decimal'}
        start: {$ref: '#/components/schemas/Decimal'}
        end: {$ref: '#/components/schemas/Decimal'}
        gas_limit: {$ref: '#/components/schemas/Decimal', description: 'Gas limit of a payment. Omitted if 1000000'}
        tip_per_gas: {$ref: '#/components/schemas/Decimal', description: 'Tip of a payment, in attodollars. Omitted if 0'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Fee for every payment, in token units. Omitted if 0'}
        surcharge: {$ref: '#/components/schemas/Decimal', description: 'Additional fee for a payment that creates state on the chain. Omitted if 0'}
        member: {type: array, items: {$ref: '#/components/schemas/NetworkMember'}}
    NetworkMember:
      type: object
      additionalProperties: false
      required: [name, key, weight, node_key, sponsor, addresses]
      properties:
        name: {type: string}
        key: {$ref: '#/components/schemas/Hash'}
        weight: {$ref: '#/components/schemas/Decimal'}
        node_key: {type: string, description: 'Empty if the validator has none'}
        sponsor: {$ref: '#/components/schemas/Address'}
        addresses: {type: array, items: {type: string}}
    Self:
      type: object
      additionalProperties: false
      required: [peer_id, addresses]
      properties:
        peer_id: {type: string}
        addresses: {type: array, items: {type: string}}
    Peers:
      type: object
      additionalProperties: false
      required: [schema, peers]
      properties:
        schema: {const: allegro.peers/v1}
        peers: {type: array, items: {$ref: '#/components/schemas/Peer'}}
    Peer:
      type: object
      additionalProperties: false
      required: [peer_id, name, state, role, version, direction, transport, address, addresses, since_unix_micros, latency_micros, score, problem]
      properties:
        peer_id: {type: string}
        name: {$ref: '#/components/schemas/TextOrNull'}
        state: {type: string, description: 'absent, connected, ready or refused'}
        role: {$ref: '#/components/schemas/TextOrNull'}
        version: {$ref: '#/components/schemas/TextOrNull'}
        direction: {$ref: '#/components/schemas/TextOrNull'}
        transport: {$ref: '#/components/schemas/TextOrNull'}
        address: {$ref: '#/components/schemas/TextOrNull'}
        addresses: {type: array, items: {type: string}}
        since_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        latency_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        score: {type: number}
        problem: {$ref: '#/components/schemas/TextOrNull'}
    Topics:
      type: object
      additionalProperties: false
      required: [schema, topics]
      properties:
        schema: {const: allegro.topics/v1}
        topics: {type: array, items: {$ref: '#/components/schemas/Topic'}}
    Topic:
      type: object
      additionalProperties: false
      required: [name, kind, committee, peers, mesh]
      properties:
        name: {type: string}
        kind: {type: string}
        committee: {$ref: '#/components/schemas/Hash'}
        peers: {type: array, items: {$ref: '#/components/schemas/PeerName'}}
        mesh: {type: array, items: {$ref: '#/components/schemas/PeerName'}}
    PeerName:
      type: object
      additionalProperties: false
      required: [peer_id, name]
      properties:
        peer_id: {type: string}
        name: {$ref: '#/components/schemas/TextOrNull'}
    DemoAccounts:
      type: object
      additionalProperties: false
      required: [accounts]
      properties:
        accounts: {type: array, items: {$ref: '#/components/schemas/DemoAccount'}}
    DemoAccount:
      type: object
      additionalProperties: false
      required: [name, address, private_key]
      properties:
        name: {type: string}
        address: {$ref: '#/components/schemas/Address'}
        private_key: {$ref: '#/components/schemas/Hash', description: 'Public: never use it for money'}
    DemoTakeBack:
      type: object
      additionalProperties: false
      required: [tx_id, attempts, new_account, former_accounts]
      properties:
        tx_id: {type: [string, 'null'], description: 'The payment that the payer tried to take back; null if there was no attempt'}
        attempts: {type: array, items: {$ref: '#/components/schemas/DemoAttempt'}}
        new_account:
          description: Replaces the account that requested an exit; null until the scene has ended
          oneOf: [{$ref: '#/components/schemas/DemoNewAccount'}, {type: 'null'}]
        former_accounts: {type: array, items: {$ref: '#/components/schemas/Address'}, description: 'The last 256 replaced accounts, oldest first'}
    DemoAttempt:
      type: object
      additionalProperties: false
      required: [how, tempo_tx_hash, became, included_height, ahead]
      properties:
        how: {type: string}
        tempo_tx_hash: {$ref: '#/components/schemas/Hash'}
        became: {type: [string, 'null'], description: 'Human-readable outcome; null until it is known'}
        included_height: {type: [string, 'null'], pattern: '^[0-9]+$'}
        ahead: {type: boolean, description: The chain executed it before the payment}
    DemoNewAccount:
      type: object
      additionalProperties: false
      required: [address, amount, ready]
      properties:
        address: {$ref: '#/components/schemas/Address'}
        amount: {type: string, pattern: '^[0-9]+$', description: 'Token units that the exit will pay out; the development account deposits the same amount for the new account'}
        ready: {type: boolean, description: Whether the new account can spend the amount}
    DemoStep:
      type: object
      additionalProperties: false
      required: [step, label, description, timestamp_ms]
      properties:
        step: {enum: [alice_submit_started, alice_qc_formed, bob_import_qc, bob_submit_started, bob_qc_formed]}
        label: {type: string}
        description: {type: string}
        tx_hash: {$ref: '#/components/schemas/Hash', description: The tx id}
        qc_hash: {$ref: '#/components/schemas/Hash', description: The tx id of the certified payment}
        parent_qc_hash: {$ref: '#/components/schemas/Hash', description: The tx id of the parent payment}
        cert_count: {type: integer, minimum: 0}
        timestamp_ms: {type: integer, description: Time since the start of the scene}
    DemoDone:
      type: object
      additionalProperties: false
      required: [success, total_ms, start_block_height, verdict]
      properties:
        success: {type: boolean}
        total_ms: {type: integer}
        start_block_height: {type: integer, minimum: 0}
        verdict: {$ref: '#/components/schemas/DemoVerdict'}
    DemoVerdict:
      type: object
      additionalProperties: false
      required: [qc1_margin_ms, qc2_margin_ms, height_at_qc, proved]
      properties:
        qc1_margin_ms: {type: [integer, 'null'], description: 'Time from the QC to the next block'}
        qc2_margin_ms: {type: [integer, 'null']}
        height_at_qc: {type: integer, minimum: 0}
        proved: {type: boolean, description: 'Both QCs formed before the next block'}
    DemoError:
      type: object
      additionalProperties: false
      required: [message]
      properties:
        message: {type: string}
    Health:
      type: object
      additionalProperties: false
      required: [status, reason]
      properties:
        status: {type: string, description: 'ok or failed'}
        reason: {$ref: '#/components/schemas/TextOrNull'}
    Conditions:
      type: object
      additionalProperties: false
      required: [schema, severity, conditions]
      properties:
        schema: {type: string, const: allegro.health/v1}
        severity: {$ref: '#/components/schemas/Severity'}
        conditions: {type: array, items: {$ref: '#/components/schemas/Condition'}}
    Severity:
      type: string
      enum: [ok, degraded, down]
    Condition:
      type: object
      additionalProperties: false
      required: [name, severity, since_unix_micros, text, remedy]
      properties:
        name: {type: string}
        severity: {$ref: '#/components/schemas/Severity'}
        since_unix_micros: {$ref: '#/components/schemas/Decimal'}
        text: {type: string}
        remedy: {$ref: '#/components/schemas/TextOrNull'}
    Readiness:
      type: object
      additionalProperties: false
      required: [ready, reasons, network, chain, head_age_micros]
      properties:
        ready: {type: boolean}
        reasons: {type: array, items: {type: string}}
        network: {$ref: '#/components/schemas/NetworkReadiness'}
        chain: {$ref: '#/components/schemas/ChainState'}
        head_age_micros: {$ref: '#/components/schemas/DecimalOrNull'}
    NetworkReadiness:
      type: object
      additionalProperties: false
      required: [mesh, quorum, weight, threshold, total, waiting, missing]
      properties:
        mesh: {type: boolean}
        quorum: {type: boolean}
        weight: {type: integer, minimum: 0}
        threshold: {type: integer, minimum: 0}
        total: {type: integer, minimum: 0}
        waiting: {type: array, items: {type: string}}
        missing: {type: array, items: {type: string}}
    ChainState:
      type: object
      additionalProperties: false
      required: [id, height, finalized_height, finalized_time, head_seen_unix_micros]
      properties:
        id: {$ref: '#/components/schemas/Decimal'}
        height: {$ref: '#/components/schemas/DecimalOrNull'}
        finalized_height: {$ref: '#/components/schemas/DecimalOrNull'}
        finalized_time: {$ref: '#/components/schemas/DecimalOrNull'}
        head_seen_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
    Version:
      type: object
      additionalProperties: false
      required: [name, version, api]
      properties:
        name: {type: string}
        version: {type: string}
        api: {type: string}
