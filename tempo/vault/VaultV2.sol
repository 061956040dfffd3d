// SPDX-License-Identifier: MIT
pragma solidity 0.8.39;

/// @title Holds the money of an Allegro network (version 2).
/// @notice Money leaves an account only by a certified payment or by an exit, which takes longer than any certificate
/// is valid. The contract has no owner and cannot be upgraded. It is created with CREATE2, so its address proves that
/// this constructor initialized its storage.
///
/// A payment is an EIP-712 message that its payer signs. Validators vote for its digest, the id. The contract computes
/// the id itself, so a vote binds payee, amount and fee. Section 11 of docs/spec.md has the rules.
contract VaultV2 {
    /// A signed payment. context is the hash of the fields that only peers use.
    struct Payment {
        address asset;
        address from;
        uint64 seq;
        address to;
        uint128 amount;
        uint128 fee; // debited in addition to amount, and paid to the caller of settle
        bool payout; // pay to the payee's token balance, outside the vault
        uint64 validBefore;
        bytes32 context;
        bytes signature;
    }

    /// A set of validators. A member is an address with its weight in the bits from 160 on. body is the hash of the
    /// fields that only peers use.
    struct Committee {
        bytes32 body;
        uint64 start;
        uint64 end;
        uint256[] members;
    }

    /// A member's signature of a list or a successor. The highest bit of vs is the parity of y (EIP-2098).
    struct Vote {
        uint256 signer; // index in members
        bytes32 r;
        bytes32 vs;
    }

    /// A member's vote for one payment of a list, from a batch of its own.
    struct Proof {
        uint256 payment; // index in the list
        uint256 signer;
        uint256 index; // index in the batch
        uint256 count; // of the batch
        bytes32[] path;
        bytes32 r;
        bytes32 vs;
    }

    /// An owner's account in one token. next is the seq of the next payment. exit is the time from which a requested
    /// exit can be completed, or 0. kept stops an exit from clearing the storage slot: a new slot costs 250,000 gas, so
    /// a payee could otherwise make a whole list run out of gas.
    struct Account {
        uint128 balance;
        uint64 next;
        uint56 exit;
        bool kept;
    }

    /// A committee's term. relieved is set once its successor is appointed.
    struct Office {
        uint64 end;
        bool relieved;
    }

    /// The result for one payment of a list. Only Settled changes state.
    enum Result {
        Settled,
        Malformed, // no amount, no token, or no payee
        Turn, // its seq is not the next one
        Expired, // or it outlives its committee
        Funds, // the balance is below amount + fee
        Frozen, // the issuer does not let the payer pay
        Votes, // of less than a quorum
        Signature
    }

    /// Reports every change of a balance: from loses amount + fee, and to gains amount. from is zero for a deposit and
    /// for fees that are credited inside; to is zero for money that leaves. id, seq and fee are zero except for
    /// payments. A payout is logged as a payment to its payee, followed by a withdrawal.
    event Moved(bytes32 indexed id, address indexed from, address indexed to, address asset, uint128 amount, uint64 seq, uint128 fee);
    event Exiting(address indexed asset, address indexed owner, uint64 time);
    event Appointed(bytes32 indexed committee, bytes32 indexed by, uint64 start, uint64 end);

    error BadToken();
    error BadAmount();
    error BadDelay();
    error BadCommittee();
    error BadVote();
    error BadProof();
    error NoExit();
    error NotOwner();
    error TooEarly();
    error TooLittleGas();
    error Refused();
    error Short();

    /// The code of every version contains this word. Validators refuse payments to such code.
    bytes32 public constant MARK = keccak256("allegro/vault");

    /// EIP-712 types of a payment.
    bytes32 private constant DOMAIN = keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");
    bytes32 private constant NAME = keccak256("Allegro");
    bytes32 private constant VERSION = keccak256("2");
    bytes32 private constant PAYMENT = keccak256(
        "Payment(bytes32 committee,address asset,address from,uint64 seq,address to,uint128 amount,uint128 fee,bool payout,uint64 validBefore,Context context)"
        "Context(bytes32 prev,uint64 restart,bytes32[] parents,bytes32 note)"
    );

    /// Tags that separate the messages that members sign.
    bytes32 private constant COMMITTEE = keccak256("allegro/v1/vault/committee");
    bytes32 private constant VOTES = keccak256("allegro/v1/vault/votes");
    bytes32 private constant LIST = keccak256("allegro/v1/vault/list");
    bytes32 private constant SUCCESSOR = keccak256("allegro/v1/vault/successor");

    /// The largest committee. A bit set of its voters fits one word.
    uint256 private constant MAX_MEMBERS = 256;

    /// The longest exit delay, in seconds. It equals the longest lifetime that a network may give its payments.
    uint64 private constant MAX_DELAY = 86_400;

    /// The gas that must be left for a payout. With less, the caller of settle could make the transfer fail.
    uint256 private constant PAYOUT_GAS = 1_000_000;

    /// Tempo's precompiles.
    Policies private constant POLICIES = Policies(0x403c000000000000000000000000000000000000);
    Signatures private constant SIGNATURES = Signatures(0x5165300000000000000000000000000000000000);
    bytes12 private constant TOKENS = 0x20c000000000000000000000; // the prefix of every TIP-20 address

    /// The duration of an exit, in seconds. No certificate of the network is valid for longer.
    uint64 public delay;
    mapping(address asset => mapping(address owner => Account)) private books;
    mapping(address asset => uint256) private totals; // the sum of all balances
    mapping(bytes32 committee => Office) public offices;

    constructor(Committee memory first, uint64 delay_) {
        if (delay_ == 0 || delay_ > MAX_DELAY) revert BadDelay();
        delay = delay_;
        appointed(first, 0);
    }

    /// Moves approved tokens of the caller into the caller's account.
    function deposit(address asset, uint128 amount) external {
        if (!isToken(asset)) revert BadToken();
        if (amount == 0) revert BadAmount();
        if (Token(asset).balanceOf(address(this)) < totals[asset]) revert Short(); // it would pay for the exits of others
        if (!Token(asset).transferFrom(msg.sender, address(this), amount)) revert Refused();
        books[asset][msg.sender].balance += amount;
        totals[asset] += amount;
        emit Moved(0, address(0), msg.sender, asset, amount, 0, 0);
    }

    /// Executes payments of one committee in order and pays their fees to the caller, who can be anybody. votes cover
    /// the whole list. proofs cover single payments and are sorted by payment and signer. A payment that cannot be
    /// executed is skipped and costs its payer nothing.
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
        payFees(list, results);
    }

    /// Starts an exit. Repeating the call while the exit is pending changes nothing.
    function requestExit(address asset, address owner) external {
        Account storage a = exitAccount(asset, owner);
        if (a.exit != 0) return;
        a.exit = uint56(block.timestamp + delay);
        emit Exiting(asset, owner, a.exit);
    }

    /// Pays the account's balance to its owner once the delay has passed. It reverts if no exit is pending.
    function completeExit(address asset, address owner) external {
        Account storage a = exitAccount(asset, owner);
        if (a.exit == 0) revert NoExit();
        if (block.timestamp < a.exit) revert TooEarly();
        uint128 amount = a.balance;
        (a.balance, a.exit, a.kept) = (0, 0, true);
        if (amount > 0 && !payOut(asset, owner, amount, 0)) revert Refused();
        emit Moved(0, owner, address(0), asset, amount, 0, 0);
    }

    /// Registers the successor of a committee, given a quorum of its votes. The old term ends when the new one starts.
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

    /// Returns an owner's account in a token.
    function accounts(address asset, address owner) external view returns (uint128 balance, uint64 next, uint64 exit_) {
        Account storage a = books[asset][owner];
        return (a.balance, a.next, a.exit);
    }

    /// Returns how much of a token the vault holds and owes, the issuer's policy, and whether the issuer blocks all
    /// transfers out of the vault.
    function backing(address asset) external view returns (uint256 held, uint256 owed, uint64 policy, bool frozen, bool paused) {
        if (!isToken(asset)) revert BadToken();
        policy = Token(asset).transferPolicyId();
        frozen = !POLICIES.isAuthorizedSender(policy, address(this));
        return (Token(asset).balanceOf(address(this)), totals[asset], policy, frozen, Token(asset).paused());
    }

    /// Returns the id of a committee, which covers the chain id and this contract's address.
    function idOf(Committee memory c) public view returns (bytes32) {
        return keccak256(abi.encode(COMMITTEE, block.chainid, address(this), c.body, c.start, c.end, c.members));
    }

    /// Returns the account if the caller may exit it. Anybody may for a contract, which may be unable to call.
    function exitAccount(address asset, address owner) private view returns (Account storage) {
        if (!isToken(asset)) revert BadToken();
        if (msg.sender != owner && !isContract(owner)) revert NotOwner();
        return books[asset][owner];
    }

    function appointed(Committee memory c, bytes32 by) private {
        bytes32 id = idOf(c);
        uint256 n = c.members.length;
        if (offices[id].end != 0 || c.start >= c.end || n == 0 || n > MAX_MEMBERS) revert BadCommittee();
        for (uint256 i = 0; i < n; ++i) {
            uint256 member = c.members[i];
            // ecrecover returns address 0 for an invalid signature.
            if (uint160(member) == 0 || member >> 160 == 0 || member >> 192 != 0) revert BadCommittee();
            // All members sign the same digest, so the signature of a repeated address would count twice.
            for (uint256 j = 0; j < i; ++j) if (uint160(c.members[j]) == uint160(member)) revert BadCommittee();
        }
        offices[id].end = c.end;
        emit Appointed(id, by, c.start, c.end);
    }

    /// Executes one certified payment, or returns the reason to skip it. The fee stays in totals until payFees.
    function move(Payment calldata p, bytes32 id, uint64 end) private returns (Result) {
        if (p.amount == 0 || p.to == address(0) || !isToken(p.asset)) return Result.Malformed;
        Account storage a = books[p.asset][p.from];
        if (p.seq != a.next) return Result.Turn;
        if (block.timestamp >= p.validBefore || p.validBefore > end) return Result.Expired;
        uint256 debit = uint256(p.amount) + p.fee;
        if (a.balance < debit) return Result.Funds;
        if (!POLICIES.isAuthorizedSender(Token(p.asset).transferPolicyId(), p.from)) return Result.Frozen;
        if (!isSigned(p, id)) return Result.Signature;
        (a.balance, a.next) = (a.balance - uint128(debit), p.seq + 1);
        emit Moved(id, p.from, p.to, p.asset, p.amount, p.seq, p.fee);
        if (p.payout && gasleft() < PAYOUT_GAS) revert TooLittleGas();
        if (p.payout && payOut(p.asset, p.to, p.amount, id)) emit Moved(0, p.to, address(0), p.asset, p.amount, 0, 0);
        else books[p.asset][p.to].balance += p.amount;
        return Result.Settled;
    }

    /// Transfers the fees of the settled payments to the caller, once for each token. If the transfer is refused, the
    /// caller's account in the vault is credited instead. No sum overflows: each is part of totals, which deposit
    /// keeps within the token's supply of 128 bits.
    function payFees(Payment[] calldata list, Result[] memory results) private {
        address[] memory assets = new address[](list.length);
        uint128[] memory sums = new uint128[](list.length);
        uint256 count = 0;
        for (uint256 i = 0; i < list.length; ++i) {
            Payment calldata p = list[i];
            if (results[i] != Result.Settled || p.fee == 0) continue;
            uint256 j = 0;
            while (j < count && assets[j] != p.asset) ++j;
            if (j == count) assets[count++] = p.asset;
            sums[j] += p.fee;
        }
        for (uint256 j = 0; j < count; ++j) {
            (address asset, uint128 sum) = (assets[j], sums[j]);
            if (payOut(asset, msg.sender, sum, 0)) continue;
            books[asset][msg.sender].balance += sum;
            emit Moved(0, address(0), msg.sender, asset, sum, 0, 0);
        }
    }

    /// Transfers tokens out of the vault and reports whether the recipient has them.
    function payOut(address asset, address to, uint128 amount, bytes32 memo) private returns (bool done) {
        // A transfer that a receive policy refuses succeeds, but the chain's guard gets the tokens. Chains before T6
        // have no receive policies.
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
                abi.encode(PAYMENT, committee, p.asset, p.from, p.seq, p.to, p.amount, p.fee, p.payout, p.validBefore, p.context)
            );
            ids[i] = keccak256(abi.encodePacked(hex"1901", domain, body));
        }
    }

    /// Returns the Merkle root for a leaf and its path. An odd last node moves up unchanged.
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

    /// Returns the weight of the votes for each payment of a list. No member counts twice.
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

    /// Returns the total weight and the bit set of the members that have signed a digest.
    function weigh(uint256[] calldata members, Vote[] calldata votes, bytes32 digest) private pure returns (uint256 weight, uint256 voters) {
        for (uint256 i = 0; i < votes.length; ++i) {
            Vote calldata v = votes[i];
            if (i > 0 && v.signer <= votes[i - 1].signer) revert BadVote();
            weight += weightOf(members, v.signer, digest, v.r, v.vs);
            voters |= 1 << v.signer;
        }
    }

    /// Returns a member's weight, or reverts if the signature is not that member's.
    function weightOf(uint256[] calldata members, uint256 signer, bytes32 digest, bytes32 r, bytes32 vs) private pure returns (uint256) {
        uint256 member = members[signer];
        address by = ecrecover(digest, uint8(uint256(vs) >> 255) + 27, r, bytes32(uint256(vs) << 1 >> 1));
        if (by != address(uint160(member))) revert BadVote();
        return member >> 160;
    }

    /// Returns the least weight above two thirds of the total.
    function quorumOf(uint256[] calldata members) private pure returns (uint256) {
        uint256 total = 0;
        for (uint256 i = 0; i < members.length; ++i) total += members[i] >> 160;
        return 2 * total / 3 + 1;
    }

    function isToken(address asset) private pure returns (bool) {
        return bytes12(bytes20(asset)) == TOKENS;
    }

    /// Reports whether an account is a contract. An account with an EIP-7702 delegation has a key and can call.
    function isContract(address a) private view returns (bool) {
        return a.code.length > 0 && !(a.code.length == 23 && bytes3(a.code) == 0xef0100);
    }
}

/// The TIP-20 functions that the vault calls.
interface Token {
    function balanceOf(address account) external view returns (uint256);
    function paused() external view returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
    function transferWithMemo(address to, uint256 amount, bytes32 memo) external;
    function transferPolicyId() external view returns (uint64);
}

/// The policy registry, TIP-403.
interface Policies {
    function isAuthorizedSender(uint64 policy, address account) external view returns (bool);
    function validateReceivePolicy(address token, address from, address to) external view returns (bool accepted, uint8 reason);
}

/// The signature verifier, TIP-1020.
interface Signatures {
    function verify(address signer, bytes32 digest, bytes calldata signature) external view returns (bool);
}
