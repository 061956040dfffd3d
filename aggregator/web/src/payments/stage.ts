// How the stages of a payment look: a word, a shape and a colour each, never a colour alone.
import type { Stage } from '../api/documents.ts';

export interface StageLook {
  word: string;
  shape: string;
  /** Names the colour in the style sheet. */
  tone: 'pending' | 'certified' | 'settled' | 'bad' | 'idle';
  /** What it means, for people. */
  meaning: string;
}

export const STAGES: Record<Stage, StageLook> = {
  ACCEPTED: { word: 'ACCEPTED', shape: '◔', tone: 'pending', meaning: 'A validator has voted for it. It needs more votes.' },
  CERTIFIED: { word: 'CERTIFIED', shape: '◆', tone: 'certified', meaning: 'Enough validators have signed it. The payee can spend the money.' },
  QUEUED_ONCHAIN: { word: 'QUEUED', shape: '◆', tone: 'certified', meaning: 'It is certified and on its way to the chain.' },
  INCLUDED: { word: 'INCLUDED', shape: '■', tone: 'settled', meaning: 'It is in a block that is not final yet.' },
  FINALIZED: { word: 'FINALIZED', shape: '■■', tone: 'settled', meaning: 'It is in a final block.' },
  REJECTED: { word: 'REJECTED', shape: '✕', tone: 'bad', meaning: 'Too many validators refused it, or it outlives its committee’s epoch.' },
  EXPIRED: { word: 'EXPIRED', shape: '⊘', tone: 'idle', meaning: 'It expired before it reached a block.' },
  FAILED: { word: 'FAILED', shape: '✕', tone: 'bad', meaning: 'It reached a block, but the transfer failed.' },
  CONFLICTED: { word: 'CONFLICTED', shape: '✕', tone: 'bad', meaning: 'Another transaction used its slot, or its money went elsewhere.' },
};

const UNSEEN: StageLook = { word: 'SENT', shape: '○', tone: 'pending', meaning: 'No votes have come in yet.' };

/** The look of a stage; that of a payment without a vote for null or a word that is not known. */
export function lookOf(stage: Stage | null): StageLook {
  return (stage && STAGES[stage]) || UNSEEN;
}
