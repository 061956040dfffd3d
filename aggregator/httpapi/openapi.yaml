openapi: 3.1.0
info:
  title: Allegro aggregator
  version: "1"
  license:
    name: MIT
    identifier: MIT
  description: |
    What an aggregator of an Allegro network knows, for programs and people that are no peers. Nobody has to
    trust it: payments, votes and QCs come with the bytes that prove them, and a wallet recomputes what it signs.

    Amounts are token units. Amounts, heights, sequence numbers and times in microseconds are decimal strings;
    `*_unix_micros` are of this aggregator's clock, chain times are seconds. Hashes and keys are lower-case
    0x-hex, addresses carry their EIP-55 checksum. What is not known is null. Whatever is served about a payment
    is on this aggregator's disk.

    A `Host` header must be an IP address, localhost or a listed name; pages of other origins must be listed to
    read or write. Requests above the rate of an address are answered 429, bodies above 64 KiB 413.
servers:
  - url: /
tags:
  - {name: payments, description: 'Paying and following payments'}
  - {name: chain, description: What the chain node of the aggregator has shown}
  - {name: network, description: 'The network, its committee and this peer'}
  - {name: events, description: 'What changes, as it happens'}
  - {name: demo, description: 'Only while `allegro demo` runs'}
  - {name: operation, description: 'Health, metrics, version'}
paths:
  /api/v1/submit-raw-tx:
    post:
      operationId: submitRawTx
      tags: [payments]
      summary: Hands a signed payment to the validators
      description: |
        The same bytes may be sent again: they are the same payment. If no validator voted and one refused, the answer
        is the first refusal: its code, with the status of that code, and all refusals in `details.rejects`.
        NOT_PAYMENT_TX means that the transaction is no payment, or not the one of its envelope; without an envelope,
        that it is not the payment that this aggregator sees next in the payer's lane.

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
          description: It is told.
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
        The signed transaction goes to submit-raw-tx with the envelope. Nothing is reserved: a payment that was signed
        and waits for its quorum keeps its slot, and a second one is refused with TEMPORARY_UNAVAILABLE.

        The payer is debited `amount` plus `fee`; INSUFFICIENT_FUNDS (402) means that the account does not cover both.
        The wallet checks the fee in the envelope against the network file and its own maximum before it signs.

        With `Idempotency-Key` the same payer gets the same payment again, over restarts too, and `stage` says whether it
        was submitted. One that came to nothing is planned anew. KEY_REUSED (422): the key stands for another payment.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/PrepareRequest'}}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Prepared'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments:
    get:
      operationId: listPayments
      tags: [payments]
      summary: Lists payments, the newest first
      parameters:
        - {$ref: '#/components/parameters/Stage'}
        - {$ref: '#/components/parameters/AddressQuery'}
        - {$ref: '#/components/parameters/SinceDate'}
        - {$ref: '#/components/parameters/UntilDate'}
        - name: hash
          in: query
          description: Only payments whose note, chain transaction or block has this hash. That of a note is the SHA-256 of its text.
          schema: {$ref: '#/components/schemas/Hash'}
        - name: block
          in: query
          description: Only payments with this included_height.
          schema: {type: integer, minimum: 1}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Payments'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}:
    get:
      operationId: getPayment
      tags: [payments]
      summary: Tells all that is known of a payment
      parameters:
        - {$ref: '#/components/parameters/ID'}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Payment'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}/certificates:
    get:
      operationId: getCertificates
      tags: [payments]
      summary: Returns the votes for a payment with the bytes that prove them
      parameters:
        - {$ref: '#/components/parameters/ID'}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Certificates'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/payments/{id}/qc:
    get:
      operationId: getQC
      tags: [payments]
      summary: Returns the QC of a payment
      description: |
        JSON is the file that `allegro qc get` writes and `allegro qc verify` reads; with `depth`, a list of such files:
        the payment's and those of the payments it relies on. `Accept: application/octet-stream` gets the canonical
        bytes. NO_QC (409) means that there is none yet.
      parameters:
        - {$ref: '#/components/parameters/ID'}
        - {$ref: '#/components/parameters/Depth'}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {oneOf: [{$ref: '#/components/schemas/QCFile'}, {$ref: '#/components/schemas/QCs'}]}}
            application/octet-stream: {schema: {type: string, contentMediaType: application/octet-stream}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/tx/{hash}/status:
    get:
      operationId: getStatus
      tags: [payments]
      summary: Says how far a payment has come
      description: |
        A route of the original system. /payments/{id} tells more.
      parameters:
        - {$ref: '#/components/parameters/TxHash'}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Status'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/accounts/{address}:
    get:
      operationId: getAccount
      tags: [payments]
      summary: Tells what an account holds and may spend
      parameters:
        - {$ref: '#/components/parameters/AddressPath'}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Account'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/accounts/{address}/received:
    get:
      operationId: getReceived
      tags: [chain]
      summary: Adds up the ordinary transfers that an account has received with a memo
      description: |
        Payments of the network are left out, and so are transfers below the asset's least amount.
        One call reads at most 100,000 final blocks, and the same call again reads on.
        The answer is 404 if the aggregator's node has pruned the logs of that time.
      parameters:
        - {$ref: '#/components/parameters/AddressPath'}
        - {name: asset, in: query, required: true, description: Symbol or address., schema: {type: string}}
        - {name: memo, in: query, required: true, description: 'Up to three, separated by commas: 0x and 64 hex digits each.', schema: {type: string}}
        - {name: since, in: query, required: true, description: 'In blocks of then or later: a date in UTC, or a date and time with its zone.', schema: {type: string}}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Received'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/chain/head:
    get:
      operationId: getHead
      tags: [chain]
      summary: Tells the newest block
      description: |
        NOT_READY (503) before the node has shown a block.
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/ChainHead'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/chain/heads:
    get:
      operationId: listHeads
      tags: [chain]
      summary: Lists recent blocks with the moments at which they were seen
      description: |
        The lowest comes first. The aggregator remembers the last 1,024 that it has seen since it started.
      parameters:
        - {name: from, in: query, description: The lowest height., schema: {type: integer, minimum: 1, default: 1}}
        - {name: limit, in: query, description: How many at most., schema: {type: integer, minimum: 1, maximum: 1024, default: 100}}
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Heads'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/committee:
    get:
      operationId: getCommittee
      tags: [network]
      summary: Tells the committee in office
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Committee'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/health:
    get:
      operationId: getConditions
      tags: [operation]
      summary: Tells how the aggregator is, condition by condition
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Conditions'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/network:
    get:
      operationId: getNetwork
      tags: [network]
      summary: Tells the network file
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Network'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/p2p/self:
    get:
      operationId: getSelf
      tags: [network]
      summary: Tells where this peer can be dialed
      responses:
        '200':
          description: It is told.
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
          description: It is told.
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
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Topics'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/events:
    get:
      operationId: getEvents
      tags: [events]
      summary: Streams what changes
      description: |
        Server-sent events: `payment` with a Payment, `head` with a Head, `validator_head` with a ValidatorHead, `peer`
        with a Peer. The id of an event names the run of the aggregator and the event's place in it; a reader that comes
        back with it gets what it missed, out of the last 10,000 events. If that is not possible, `reset` comes first:
        fetch anew what is shown. A comment every 15 seconds says that the stream is alive. A reader that does not
        receive for 10 seconds is dropped.
      parameters:
        - {$ref: '#/components/parameters/Types'}
        - {$ref: '#/components/parameters/AddressQuery'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/LastEventID'}
      responses:
        '200':
          description: It is told.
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
        `error` with a DemoError. NO_DEMO (404) elsewhere, DEMO_RUNNING (409) while it is played.
      responses:
        '200':
          description: It is told.
          content:
            text/event-stream: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/demo/accounts:
    get:
      operationId: getDemoAccounts
      tags: [demo]
      summary: Lists the demo's accounts, whose keys are public
      description: |
        NO_DEMO (404) elsewhere.
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/DemoAccounts'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/demo/take-back:
    get:
      operationId: getDemoTakeBack
      tags: [demo]
      summary: Tells how the first payer tried to take its money back in the latest scene
      description: |
        Only a demo with a vault has attempts. NO_DEMO (404) outside a demo.
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/DemoTakeBack'}}
        default: {$ref: '#/components/responses/Error'}
  /healthz:
    get:
      operationId: getHealth
      tags: [operation]
      summary: Says whether the process is of any use as it is
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Health'}}
        '503':
          description: It is not and wants a restart.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/healthz:
    get:
      operationId: getHealthV1
      tags: [operation]
      summary: Says whether the process is of any use as it is
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Health'}}
        '503':
          description: It is not and wants a restart.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Error'}
  /readyz:
    get:
      operationId: getReadiness
      tags: [operation]
      summary: Says whether what is served is up to date, and why not
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Readiness'}}
        '503':
          description: It is not.
          content: {application/json: {schema: {$ref: '#/components/schemas/Readiness'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/readyz:
    get:
      operationId: getReadinessV1
      tags: [operation]
      summary: Says whether what is served is up to date, and why not
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Readiness'}}
        '503':
          description: It is not.
          content: {application/json: {schema: {$ref: '#/components/schemas/Readiness'}}}
        default: {$ref: '#/components/responses/Error'}
  /version:
    get:
      operationId: getVersion
      tags: [operation]
      summary: Names the program
      responses:
        '200':
          description: It is told.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Version'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/version:
    get:
      operationId: getVersionV1
      tags: [operation]
      summary: Names the program
      responses:
        '200':
          description: It is told.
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
          description: It is told.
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
          description: It is told.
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
          description: It is told.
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
          description: It is told.
          content:
            application/yaml: {schema: {type: string}}
        default: {$ref: '#/components/responses/Error'}
components:
  parameters:
    ID: {name: id, in: path, required: true, description: Tx id or hash of the chain transaction, schema: {$ref: '#/components/schemas/Hash'}}
    TxHash: {name: hash, in: path, required: true, description: Tx id or hash of the chain transaction, schema: {$ref: '#/components/schemas/Hash'}}
    AddressPath: {name: address, in: path, required: true, schema: {$ref: '#/components/schemas/Address'}}
    AddressQuery: {name: address, in: query, description: Payer or payee, schema: {$ref: '#/components/schemas/Address'}}
    Stage: {name: stage, in: query, description: In either case, schema: {type: string}}
    SinceDate: {name: since, in: query, description: 'First seen then or later: a date in UTC, or a date and time with its zone', schema: {type: string}}
    UntilDate: {name: until, in: query, description: 'First seen before then', schema: {type: string}}
    Limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
    Cursor: {name: cursor, in: query, description: next_cursor of the page before, schema: {type: string}}
    Depth: {name: depth, in: query, description: How many levels of parents to add, schema: {type: integer, minimum: 0, maximum: 32, default: 0}}
    Wait: {name: wait, in: query, description: Answer when a QC has formed or the time is over, schema: {const: certified}}
    TimeoutMS: {name: timeout_ms, in: query, description: The time to wait, schema: {type: integer, minimum: 1, maximum: 30000, default: 5000}}
    Types: {name: types, in: query, description: 'Some of payment, head, validator_head and peer, separated by commas', schema: {type: string}}
    Since: {name: since, in: query, description: Id of the last event received, schema: {type: string}}
    IdempotencyKey: {name: Idempotency-Key, in: header, description: 'The payer''s own name for what is paid, that nobody guesses: 1 to 128 bytes of printable ASCII, in quotes or, without spaces, commas and semicolons, as it is', schema: {type: string}}
    LastEventID: {name: Last-Event-ID, in: header, description: The same, schema: {type: string}}
  responses:
    Error:
      description: Something else.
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
        error: {type: string, description: 'For people'}
        code:
          type: string
          description: |
            A code of this API or a reject code of the protocol: INVALID_FORMAT, WRONG_CHAIN, WRONG_COMMITTEE, EXPIRED,
            NOT_PAYMENT_TX, RECEIVE_POLICY, NONCE_SEQ_TOO_LOW, NONCE_SEQ_TOO_HIGH, EQUIVOCATION, INSUFFICIENT_FUNDS,
            MISSING_PARENT_QC, INVALID_PARENT_QC, TEMPORARY_UNAVAILABLE, FEE_TOO_LOW, SPONSOR_UNFUNDED,
            BUDGET_EXHAUSTED, PAYER_LIMIT or SETTLEMENT_BACKLOG. Later versions may add codes.
        hint: {type: string, description: 'What to do'}
        details: {type: object}
    SubmitRequest:
      type: object
      additionalProperties: false
      required: [signed_tx]
      properties:
        signed_tx: {$ref: '#/components/schemas/Bytes', description: 'Tempo transaction of type 0x76 with its sender''s signature; a sponsor''s is not needed. Where the money is in a vault: the FastPayTx, rlp([envelope, signature])'}
        envelope: {type: string, description: 'Its envelope, 0x-hex; left out: the aggregator rebuilds it from its own view'}
        expiry: {type: integer, minimum: 0, description: 'Chain seconds; must be the signed valid_before'}
        parent_qc_hash: {type: string, description: 'Tx id of a payment that the envelope must cite'}
        client_request_id: {type: string, description: 'Returned as it is; at most 128 bytes'}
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
        tempo_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: 'Of the chain transaction; null until the chain has it'}
        weight: {type: integer, minimum: 0, description: 'Of the votes'}
        threshold: {type: integer, minimum: 0, description: 'That a QC needs'}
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
          description: The certified incoming payments that it relies on; auto cites the fewest that are needed
        note: {type: string, description: The payment has its SHA-256}
    Prepared:
      type: object
      additionalProperties: false
      required: [tx_id, envelope, envelope_fields, fee, signing_hash, transaction, stage, explain]
      properties:
        tx_id: {$ref: '#/components/schemas/Hash'}
        envelope: {$ref: '#/components/schemas/Bytes', description: 'Canonical RLP'}
        envelope_fields: {$ref: '#/components/schemas/EnvelopeFields'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Token units that the payer pays in addition to the amount; 0 on a network without fees'}
        signing_hash: {$ref: '#/components/schemas/Hash', description: 'keccak256 of transaction; where the money is in a vault, tx_id'}
        transaction: {type: string, pattern: '^0x([0-9a-f]{2})*$', description: 'The Tempo transaction in the form that its sender signs, a sponsor paying the gas, with a second call for a fee above 0; 0x where the money is in a vault'}
        stage: {oneOf: [{$ref: '#/components/schemas/CompatStage'}, {type: 'null'}], description: 'Null while it waits to be signed; else it was submitted for the same key before, and came this far'}
        explain: {type: string, description: 'Why these parents, or what became of the payment since it was prepared'}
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
        deadline_complete: {type: boolean, description: 'False if a part of the closure is unknown or not certified: the deadline may be earlier then'}
        restart: {$ref: '#/components/schemas/Decimal'}
        note: {$ref: '#/components/schemas/HashOrNull', description: 'SHA-256 of the payer''s text'}
        committee_id: {$ref: '#/components/schemas/Hash'}
        raw: {$ref: '#/components/schemas/Bytes', description: 'FastPayTx: what the payer signed, with the signature'}
        home: {$ref: '#/components/schemas/TextOrNull', description: 'Validator through whose node alone it settles, with sub-block lanes'}
        stage: {oneOf: [{$ref: '#/components/schemas/Stage'}, {type: 'null'}]}
        guarantee: {type: string, description: 'none, conditional, secured (in a vault: lost only if no block executes it before its deadline, or if the issuer freezes a payer in its closure) or final'}
        why: {type: string}
        first_seen_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        certified_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        latency_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        height_at_qc: {$ref: '#/components/schemas/DecimalOrNull'}
        lead_micros: {$ref: '#/components/schemas/DecimalOrNull', description: 'QC to the next height; null before that was seen, and for good if it came while the aggregator did not run'}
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
      description: What of the chain the stage rests on
      required: [cause, block, block_hash, block_time, chain_tx_hash, outflow_tx_hash, parent, claimant, receipt]
      properties:
        cause: {enum: [settled, before_parent, reverted, out_of_gas, outflow, slot_taken, receive_policy, redirected, unused]}
        block: {$ref: '#/components/schemas/Decimal', description: 'It used the slot or, if none has, is the finalized one at which that was read'}
        block_hash: {$ref: '#/components/schemas/Hash'}
        block_time: {$ref: '#/components/schemas/Decimal'}
        chain_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: What used the slot}
        outflow_tx_hash: {$ref: '#/components/schemas/HashOrNull', description: 'What moved the money away, of outflow'}
        parent: {$ref: '#/components/schemas/HashOrNull', description: 'The payment that was not executed before, of before_parent; the expired predecessor, of unused'}
        claimant: {$ref: '#/components/schemas/TextOrNull', description: 'Who alone can claim the money, of receive_policy'}
        receipt: {$ref: '#/components/schemas/TextOrNull', description: 'What the claim has to show, as 0x-hex, of receive_policy'}
    TimelineEvent:
      type: object
      additionalProperties: false
      required: [event, unix_micros, height, validator]
      properties:
        event: {enum: [first_seen, vote, certified, queued, included, finalized, rejected, expired, failed, conflicted]}
        unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        height: {$ref: '#/components/schemas/DecimalOrNull', description: That the node had shown by then}
        validator: {$ref: '#/components/schemas/TextOrNull', description: Of a vote}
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
        code: {$ref: '#/components/schemas/TextOrNull', description: 'Its last refusal'}
        problem: {$ref: '#/components/schemas/TextOrNull'}
    ValidatorHead:
      type: object
      additionalProperties: false
      required: [validator, height, finalized_height, time]
      properties:
        validator: {type: string}
        height: {$ref: '#/components/schemas/Decimal'}
        finalized_height: {$ref: '#/components/schemas/Decimal'}
        time: {$ref: '#/components/schemas/Decimal', description: 'Its now, in chain seconds'}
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
        key: {$ref: '#/components/schemas/Hash', description: 'Ed25519 public key of its votes'}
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
        confirmed: {$ref: '#/components/schemas/Decimal', description: 'On the chain'}
        certified_in: {$ref: '#/components/schemas/Decimal', description: 'Pending credits with a QC'}
        certified_out: {$ref: '#/components/schemas/Decimal', description: 'Pending payments of the account, with their fees'}
        spendable: {$ref: '#/components/schemas/SignedDecimal', description: 'By the next payment: its amount plus its fee'}
        spendable_in_all: {$ref: '#/components/schemas/SignedDecimal', description: 'By several payments, one after the other: one can cite 8 incoming payments at most'}
        height: {$ref: '#/components/schemas/Decimal', description: 'Of the finalized block that it is read at'}
        nonce: {$ref: '#/components/schemas/Decimal', description: 'Of the account''s lane on the chain'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Required of every payment. Left out: 0'}
        surcharge: {$ref: '#/components/schemas/Decimal', description: 'Required in addition of a payment that creates state on the chain. Left out: 0'}
        exiting: {const: true, description: 'Only if the owner has asked to leave the vault: nothing is spendable then'}
    Received:
      type: object
      additionalProperties: false
      required: [schema, finalized, included, complete]
      properties:
        schema: {const: allegro.received/v1}
        finalized: {$ref: '#/components/schemas/Decimal', description: Token units in final blocks}
        included: {$ref: '#/components/schemas/Decimal', description: Token units in blocks that are not final yet}
        complete: {type: boolean, description: False while there are more blocks to read}
    ChainHead:
      type: object
      additionalProperties: false
      required: [block_height, block_hash, unix_millis, observed_unix_micros, next_block_eta_ms, source]
      properties:
        block_height: {type: integer, minimum: 0}
        block_hash: {$ref: '#/components/schemas/Hash'}
        unix_millis: {type: integer, minimum: 0, description: 'The block''s own time'}
        observed_unix_micros: {$ref: '#/components/schemas/DecimalOrNull'}
        next_block_eta_ms: {type: [integer, 'null'], description: 'Negative if the block is late'}
        source: {type: string, description: 'The peer whose node has shown it'}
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
        time: {$ref: '#/components/schemas/Decimal', description: 'The block''s own, in chain seconds'}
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
      description: The keys of network.toml, and who serves it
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
        successions: {type: array, items: {type: string, pattern: '^0x[0-9a-f]+$'}, description: 'The committees that followed the last of these, each with the signatures of the one before'}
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
        vault_version: {$ref: '#/components/schemas/Decimal', description: 'Of the vault contract. Left out: 1'}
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
        gas_limit: {$ref: '#/components/schemas/Decimal', description: 'Of its payments. Left out: 1000000'}
        tip_per_gas: {$ref: '#/components/schemas/Decimal', description: 'Of its payments, in attodollars. Left out: none'}
        fee: {$ref: '#/components/schemas/Decimal', description: 'Token units required of every payment. Left out: 0'}
        surcharge: {$ref: '#/components/schemas/Decimal', description: 'Required in addition of a payment that creates state on the chain. Left out: 0'}
        member: {type: array, items: {$ref: '#/components/schemas/NetworkMember'}}
    NetworkMember:
      type: object
      additionalProperties: false
      required: [name, key, weight, node_key, sponsor, addresses]
      properties:
        name: {type: string}
        key: {$ref: '#/components/schemas/Hash'}
        weight: {$ref: '#/components/schemas/Decimal'}
        node_key: {type: string, description: 'Empty for none'}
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
        tx_id: {type: [string, 'null'], description: 'The payment that the payer wanted back; null if it has not tried'}
        attempts: {type: array, items: {$ref: '#/components/schemas/DemoAttempt'}}
        new_account:
          description: Replaces the account that asked for an exit; null until the scene has ended
          oneOf: [{$ref: '#/components/schemas/DemoNewAccount'}, {type: 'null'}]
        former_accounts: {type: array, items: {$ref: '#/components/schemas/Address'}, description: 'The last 256 that were replaced, the oldest first'}
    DemoAttempt:
      type: object
      additionalProperties: false
      required: [how, tempo_tx_hash, became, included_height, ahead]
      properties:
        how: {type: string}
        tempo_tx_hash: {$ref: '#/components/schemas/Hash'}
        became: {type: [string, 'null'], description: 'What came of it, for people; null until the chain has told'}
        included_height: {type: [string, 'null'], pattern: '^[0-9]+$'}
        ahead: {type: boolean, description: The chain executed it before the payment}
    DemoNewAccount:
      type: object
      additionalProperties: false
      required: [address, amount, ready]
      properties:
        address: {$ref: '#/components/schemas/Address'}
        amount: {type: string, pattern: '^[0-9]+$', description: 'Token units that wait for the exit; the development account puts as many into this one'}
        ready: {type: boolean, description: It can spend them}
    DemoStep:
      type: object
      additionalProperties: false
      required: [step, label, description, timestamp_ms]
      properties:
        step: {enum: [alice_submit_started, alice_qc_formed, bob_import_qc, bob_submit_started, bob_qc_formed]}
        label: {type: string}
        description: {type: string}
        tx_hash: {$ref: '#/components/schemas/Hash', description: The tx id}
        qc_hash: {$ref: '#/components/schemas/Hash', description: The tx id of the payment that is certified}
        parent_qc_hash: {$ref: '#/components/schemas/Hash', description: The tx id of the payment that is relied on}
        cert_count: {type: integer, minimum: 0}
        timestamp_ms: {type: integer, description: Since the scene began}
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
        qc1_margin_ms: {type: [integer, 'null'], description: 'QC to the next block'}
        qc2_margin_ms: {type: [integer, 'null']}
        height_at_qc: {type: integer, minimum: 0}
        proved: {type: boolean, description: 'Both QCs formed before the height moved'}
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
