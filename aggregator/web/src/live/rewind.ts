// After each scene a demo pays the money back. Nobody asked for those payments, so only the table lists them.
import { computed } from '@preact/signals';
import { network, recent } from '../state/store.ts';

/** The SHA-256 of their note, which is rewindNote in testnet/replay.go. */
const REWIND_NOTE = '0x2c09995dc3acf78151b26ed03dce2a1b9214d54c796c707267b34b023aa83f07';

/** All other payments, the newest first. */
export const featured = computed(() => (network.value?.demo ? recent.value.filter((p) => p.document?.note !== REWIND_NOTE) : recent.value));

/** The payments to draw around one. A demo's refunds are among them only if one of those was asked for. */
export const shownWith = (id: string | null) => (featured.value.some((p) => p.id === id) ? featured.value : recent.value);
