// Which payments the home screen speaks of and draws. A demo makes some that nobody asked for, and only the table lists those.
import { computed } from '@preact/signals';
import { lostTo } from '../payments/contested.ts';
import { certified, type PaymentView } from '../payments/view.ts';
import { inVault, network, recent } from '../state/store.ts';

/** The SHA-256 of the note with which a demo pays the money back, which is rewindNote in testnet/replay.go. */
const REWIND_NOTE = '0x2c09995dc3acf78151b26ed03dce2a1b9214d54c796c707267b34b023aa83f07';

const isRefund = (p: PaymentView): boolean => p.document?.note === REWIND_NOTE;

/** In a vault the first payer signs a second payment for her slot. It is the scene's newest, and would be told as its outcome. */
const isTakeBack = (p: PaymentView): boolean => inVault.value && !certified(p) && lostTo(p, recent.value);

/** All other payments, the newest first. */
export const featured = computed(() => (network.value?.demo ? recent.value.filter((p) => !isRefund(p) && !isTakeBack(p)) : recent.value));

/** The payments to draw around one. A demo's own are among them only if one of those was asked for. */
export const shownWith = (id: string | null) => (featured.value.some((p) => p.id === id) ? featured.value : recent.value);
