// SPDX-License-Identifier: MIT
pragma solidity 0.8.39;

/// @title Money of an Allegro network.
/// @notice Whoever pays from here can spend past the network's certificates by one way alone: an exit, which takes
/// longer than any certificate lives. Nobody owns the contract, and nobody can change it.
///
/// A payment is an EIP-712 message that its payer signs. Validators vote for its digest, the id, and the contract
/// computes that itself, so a vote binds payee and amount. Section 11 of docs/spec.md has the rules.
contract Vault {
    /// What a payer signs, with the signature. context is the hash of what only peers look at: Context below.
    struct Payment {
        address asset;
        address from;
        uint64 seq;
        address to;
        uint128 amount;
        bool payout; // to the payee's own account, outside
        uint64 validBefore;
        bytes32 context;
        bytes signature;
    }

    /// Who votes. A member is its address, and its weight above that, from bit 160 on. body is the hash of what only
    /// peers look at.
    struct Committee {
        bytes32 body;
        uint64 start;
        uint64 end;
        uint256[] members;
    }

    /// A member's signature of something that all votes of a call are about; vs has the parity of y in its highest bit.
    struct Vote {
        uint256 signer; // place in members
        bytes32 r;
        bytes32 vs;
    }

    /// A member's vote for one payment of a list, from a batch of its own.
    struct Proof {
        uint256 payment; // place in the list
        uint256 signer;
        uint256 index; // place in the batch
        uint256 count; // of the batch
        bytes32[] path;
        bytes32 r;
        bytes32 vs;
    }

    /// Money of an owner in a token. next is the seq of the next payment. exit is when the rest may leave; 0 if nobody
    /// has asked for it. kept stops an exit from emptying the slot: a new one costs 250,000 gas, so a payee who left at the
    /// right moment could have a whole list run out of gas.
    struct Account {
        uint128 balance;
        uint64 next;
        uint56 exit;
        bool kept;
    }

    /// When a committee's payments end. relieved is set once it has chosen who follows.
    struct Office {
        uint64 end;
        bool relieved;
    }

    /// What became of a payment of a list. Only Settled changes anything.
    enum Result {
        Settled,
        Malformed, // no amount, no token, or no payee
        Turn, // its seq is not the next one
        Expired, // or it outlives its committee
        Funds,
        Frozen, // the issuer does not let the payer pay
        Votes, // of less than a quorum
        Signature
    }

    /// Money that moved: from zero is a deposit, to zero has left. id is zero but for payments. One that is paid out
    /// reaches its payee first, and leaves then.
    event Moved(bytes32 indexed id, address indexed from, address indexed to, address asset, uint128 amount, uint64 seq);
    event Exiting(address indexed asset, address indexed owner, uint64 time);
    event Appointed(bytes32 indexed committee, bytes32 indexed by, uint64 start, uint64 end);

    error BadToken();
    error BadAmount();
    error BadDelay();
    error BadCommittee();
    error BadVote();
    error BadProof();
    error NotOwner();
    error TooEarly();
    error TooLittleGas();
    error Refused();
    error Short();

    /// The code of every vault has this word, whatever its version. Members vote for no payment to such code.
    bytes32 public constant MARK = keccak256("allegro/vault");

    /// What a payer signs, by EIP-712.
    bytes32 private constant DOMAIN = keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");
    bytes32 private constant NAME = keccak256("Allegro");
    bytes32 private constant VERSION = keccak256("1");
    bytes32 private constant PAYMENT = keccak256(
        "Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,bool payout,uint64 validBefore,Context context)"
        "Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)"
    );

    /// What members sign, each for one purpose.
    bytes32 private constant COMMITTEE = keccak256("allegro/v1/vault/committee");
    bytes32 private constant VOTES = keccak256("allegro/v1/vault/votes");
    bytes32 private constant LIST = keccak256("allegro/v1/vault/list");
    bytes32 private constant SUCCESSOR = keccak256("allegro/v1/vault/successor");

    /// A committee has at most so many members: its voters fit one word.
    uint256 private constant MAX_MEMBERS = 256;

    /// What a transfer out of the vault may need. With less, whoever submits a list could have it fail.
    uint256 private constant PAYOUT_GAS = 1_000_000;

    /// Contracts of the chain.
    Policies private constant POLICIES = Policies(0x403c000000000000000000000000000000000000);
    Signatures private constant SIGNATURES = Signatures(0x5165300000000000000000000000000000000000);
    bytes12 private constant TOKENS = 0x20c000000000000000000000; // how their addresses begin

    /// How long an exit takes: no certificate of the network lives longer.
    uint64 public delay;
    mapping(address asset => mapping(address owner => Account)) private books;
    mapping(address asset => uint256) private totals; // the sum of all balances
    mapping(bytes32 committee => Office) public offices;

    constructor(Committee memory first, uint64 delay_) {
        if (delay_ == 0 || delay_ > type(uint32).max) revert BadDelay();
        delay = delay_;
        appointed(first, 0);
    }

    /// Puts a token of the caller's into the caller's account. The caller has approved it.
    function deposit(address asset, uint128 amount) external {
        if (!isToken(asset)) revert BadToken();
        if (amount == 0) revert BadAmount();
        if (Token(asset).balanceOf(address(this)) < totals[asset]) revert Short(); // it would pay for the exits of others
        if (!Token(asset).transferFrom(msg.sender, address(this), amount)) revert Refused();
        books[asset][msg.sender].balance += amount;
        totals[asset] += amount;
        emit Moved(0, address(0), msg.sender, asset, amount, 0);
    }

    /// Settles payments of a committee in their order, whoever calls. votes are for the list as a whole, proofs for single
    /// payments of it, in the order of the list and of the signers. What cannot be settled is left out, and says why.
    function settle(Committee calldata c, Payment[] calldata list, Vote[] calldata votes, Proof[] calldata proofs)
        external
        returns (Result[] memory results)
    {
        bytes32 committee = idOf(c);
        uint64 end = offices[committee].end;
        if (end == 0) revert BadCommittee();
        bytes32[] memory ids = idsOf(committee, list);
        uint256[] memory weights = weightsOf(c.members, committee, ids, votes, proofs);
        uint256 quorum = quorumOf(c.members);
        results = new Result[](list.length);
        for (uint256 i = 0; i < list.length; ++i) {
            results[i] = weights[i] < quorum ? Result.Votes : move(list[i], ids[i], end);
        }
    }

    /// Asks for an exit, or carries it out once its time has come: the account's rest goes to the owner. Whoever has code
    /// that cannot call this is helped by anybody.
    function exit(address asset, address owner) external {
        if (!isToken(asset)) revert BadToken();
        if (msg.sender != owner && !isContract(owner)) revert NotOwner();
        Account storage a = books[asset][owner];
        if (a.exit == 0) {
            a.exit = uint56(block.timestamp + delay);
            emit Exiting(asset, owner, a.exit);
            return;
        }
        if (block.timestamp < a.exit) revert TooEarly();
        uint128 amount = a.balance;
        (a.balance, a.exit, a.kept) = (0, 0, true);
        if (amount > 0 && !payOut(asset, owner, amount, 0)) revert Refused();
        emit Moved(0, owner, address(0), asset, amount, 0);
    }

    /// Notes who follows a committee, by a quorum of its votes. Its own office ends when the successor's begins.
    function appoint(Committee calldata old, Committee calldata next, Vote[] calldata votes) external {
        bytes32 by = idOf(old);
        Office storage office = offices[by];
        if (office.end == 0 || office.relieved) revert BadCommittee();
        (uint256 weight,) = weigh(old.members, votes, keccak256(abi.encode(SUCCESSOR, by, idOf(next))));
        if (weight < quorumOf(old.members)) revert BadVote();
        office.relieved = true;
        if (next.start < office.end) office.end = next.start;
        appointed(next, by);
    }

    /// The account of an owner in a token.
    function accounts(address asset, address owner) external view returns (uint128 balance, uint64 next, uint64 exit_) {
        Account storage a = books[asset][owner];
        return (a.balance, a.next, a.exit);
    }

    /// What stands behind the accounts in a token: how much the vault holds and owes, the issuer's policy, and whether the
    /// issuer keeps all of it from leaving. Members ask at every block.
    function backing(address asset) external view returns (uint256 held, uint256 owed, uint64 policy, bool frozen, bool paused) {
        if (!isToken(asset)) revert BadToken();
        policy = Token(asset).transferPolicyId();
        frozen = !POLICIES.isAuthorizedSender(policy, address(this));
        return (Token(asset).balanceOf(address(this)), totals[asset], policy, frozen, Token(asset).paused());
    }

    /// The id of a committee: it covers the chain and this contract.
    function idOf(Committee memory c) public view returns (bytes32) {
        return keccak256(abi.encode(COMMITTEE, block.chainid, address(this), c.body, c.start, c.end, c.members));
    }

    function appointed(Committee memory c, bytes32 by) private {
        bytes32 id = idOf(c);
        uint256 n = c.members.length;
        if (offices[id].end != 0 || c.start >= c.end || n == 0 || n > MAX_MEMBERS) revert BadCommittee();
        for (uint256 i = 0; i < n; ++i) {
            uint256 member = c.members[i];
            // No signature is of address 0, which stands for a failed recovery.
            if (uint160(member) == 0 || member >> 160 == 0 || member >> 192 != 0) revert BadCommittee();
            // All members sign the same digest: one signature would count for every place that its address has.
            for (uint256 j = 0; j < i; ++j) if (uint160(c.members[j]) == uint160(member)) revert BadCommittee();
        }
        offices[id].end = c.end;
        emit Appointed(id, by, c.start, c.end);
    }

    /// Executes one certified payment, or says why not.
    function move(Payment calldata p, bytes32 id, uint64 end) private returns (Result) {
        if (p.amount == 0 || p.to == address(0) || !isToken(p.asset)) return Result.Malformed;
        Account storage a = books[p.asset][p.from];
        if (p.seq != a.next) return Result.Turn;
        if (block.timestamp >= p.validBefore || p.validBefore > end) return Result.Expired;
        if (a.balance < p.amount) return Result.Funds;
        if (!POLICIES.isAuthorizedSender(Token(p.asset).transferPolicyId(), p.from)) return Result.Frozen;
        if (!isSigned(p, id)) return Result.Signature;
        (a.balance, a.next) = (a.balance - p.amount, p.seq + 1);
        emit Moved(id, p.from, p.to, p.asset, p.amount, p.seq);
        if (p.payout && payOut(p.asset, p.to, p.amount, id)) emit Moved(0, p.to, address(0), p.asset, p.amount, 0);
        else books[p.asset][p.to].balance += p.amount;
        return Result.Settled;
    }

    /// Pays a token to an account outside, and tells whether that has it.
    function payOut(address asset, address to, uint128 amount, bytes32 memo) private returns (bool done) {
        if (gasleft() < PAYOUT_GAS) revert TooLittleGas();
        // What a receive policy refuses does not fail: the chain's guard gets it. Chains before T6 have none.
        (bool known, bytes memory answer) =
            address(POLICIES).staticcall(abi.encodeCall(Policies.validateReceivePolicy, (asset, address(this), to)));
        if (known && answer.length == 64 && bytes32(answer) == 0) return false;
        (done,) = asset.call(abi.encodeCall(Token.transferWithMemo, (to, amount, memo)));
        if (done) totals[asset] -= amount;
    }

    function isSigned(Payment calldata p, bytes32 id) private view returns (bool) {
        try SIGNATURES.verify(p.from, id, p.signature) returns (bool yes) {
            return yes;
        } catch {
            return false; // malformed, or by an access key, which its owner could revoke
        }
    }

    function idsOf(bytes32 committee, Payment[] calldata list) private view returns (bytes32[] memory ids) {
        bytes32 domain = keccak256(abi.encode(DOMAIN, NAME, VERSION, block.chainid, address(this)));
        ids = new bytes32[](list.length);
        for (uint256 i = 0; i < list.length; ++i) {
            Payment calldata p = list[i];
            bytes32 body = keccak256(
                abi.encode(PAYMENT, committee, p.asset, p.from, p.seq, p.to, p.amount, p.payout, p.validBefore, p.context)
            );
            ids[i] = keccak256(abi.encodePacked(hex"1901", domain, body));
        }
    }

    /// The root of a batch that has an id at a place, by the hashes beside its way up. An odd last node moves up as it is.
    function rootBy(bytes32 node, uint256 index, uint256 width, bytes32[] calldata path) private pure returns (bytes32) {
        if (index >= width) revert BadProof();
        uint256 used = 0;
        for (; width > 1; (index, width) = (index / 2, (width + 1) / 2)) {
            if (index == width - 1 && width % 2 == 1) continue;
            if (used == path.length) revert BadProof();
            bytes32 other = path[used++];
            node = index % 2 == 0 ? keccak256(abi.encode(node, other)) : keccak256(abi.encode(other, node));
        }
        if (used != path.length) revert BadProof();
        return node;
    }

    /// The weight of the votes for each payment of a list: no member counts twice.
    function weightsOf(uint256[] calldata members, bytes32 committee, bytes32[] memory ids, Vote[] calldata votes, Proof[] calldata proofs)
        private
        pure
        returns (uint256[] memory weights)
    {
        (uint256 shared, uint256 voters) = weigh(members, votes, keccak256(abi.encode(LIST, committee, keccak256(abi.encodePacked(ids)))));
        weights = new uint256[](ids.length);
        for (uint256 i = 0; i < ids.length; ++i) weights[i] = shared;
        for (uint256 i = 0; i < proofs.length; ++i) {
            Proof calldata p = proofs[i];
            if (i > 0 && !follows(proofs[i - 1], p) || voters >> p.signer & 1 != 0) revert BadProof();
            bytes32 root = rootBy(ids[p.payment], p.index, p.count, p.path);
            weights[p.payment] += weightOf(members, p.signer, keccak256(abi.encode(VOTES, committee, p.count, root)), p.r, p.vs);
        }
    }

    function follows(Proof calldata a, Proof calldata b) private pure returns (bool) {
        return a.payment < b.payment || a.payment == b.payment && a.signer < b.signer;
    }

    /// The weight of members that have signed a digest, each once, and a bit for each of them.
    function weigh(uint256[] calldata members, Vote[] calldata votes, bytes32 digest) private pure returns (uint256 weight, uint256 voters) {
        for (uint256 i = 0; i < votes.length; ++i) {
            Vote calldata v = votes[i];
            if (i > 0 && v.signer <= votes[i - 1].signer) revert BadVote();
            weight += weightOf(members, v.signer, digest, v.r, v.vs);
            voters |= 1 << v.signer;
        }
    }

    /// The weight of a member that has signed a digest.
    function weightOf(uint256[] calldata members, uint256 signer, bytes32 digest, bytes32 r, bytes32 vs) private pure returns (uint256) {
        uint256 member = members[signer];
        address by = ecrecover(digest, uint8(uint256(vs) >> 255) + 27, r, bytes32(uint256(vs) << 1 >> 1));
        if (by != address(uint160(member))) revert BadVote();
        return member >> 160;
    }

    /// More than two thirds of all weight.
    function quorumOf(uint256[] calldata members) private pure returns (uint256) {
        uint256 total = 0;
        for (uint256 i = 0; i < members.length; ++i) total += members[i] >> 160;
        return 2 * total / 3 + 1;
    }

    function isToken(address asset) private pure returns (bool) {
        return bytes12(bytes20(asset)) == TOKENS;
    }

    /// Whether an account has code of its own. One that only borrows code (EIP-7702) has a key, and can call.
    function isContract(address a) private view returns (bool) {
        return a.code.length > 0 && !(a.code.length == 23 && bytes3(a.code) == 0xef0100);
    }
}

/// What the vault asks of a TIP-20 token.
interface Token {
    function balanceOf(address account) external view returns (uint256);
    function paused() external view returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
    function transferWithMemo(address to, uint256 amount, bytes32 memo) external;
    function transferPolicyId() external view returns (uint64);
}

/// What it asks of the registry of policies, TIP-403.
interface Policies {
    function isAuthorizedSender(uint64 policy, address account) external view returns (bool);
    function validateReceivePolicy(address token, address from, address to) external view returns (bool accepted, uint8 reason);
}

/// What it asks of the verifier of signatures, TIP-1020.
interface Signatures {
    function verify(address signer, bytes32 digest, bytes calldata signature) external view returns (bool);
}
