export { type Fees, FeeTooHigh } from '../../verifier/fee.ts';
export { noteHash } from '../../verifier/note.ts';
export type { Certified, Content, Verdict } from '../verifier/index.ts';
export { Aggregator, type Payment, type Receiving } from './aggregator.ts';
export { Refused } from './http.ts';
export { browserJournal, type Journal } from './journal.ts';
export { newPrivateKey, type Signer } from './signer.ts';
export { verify } from './verify.ts';
export { type Order, Unfinished, Wallet, type WalletOptions } from './wallet.ts';
