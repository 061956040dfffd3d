// The demo's scene, played again: Alice pays Bob pays Carol.
import { signal } from '@preact/signals';
import { playScene } from '../api/client.ts';
import { now } from '../shell/ticker.ts';
import { blockTime, inVault, latest, link, network, takeBack } from '../state/store.ts';

const phase = signal<'idle' | 'starting' | 'playing'>('idle');
const problem = signal<string | null>(null);

async function play(): Promise<void> {
  phase.value = 'starting';
  problem.value = null;
  try {
    let ended = false;
    await playScene((event, data) => {
      if (event === 'error') throw new Error((data as { message: string }).message);
      phase.value = 'playing';
      ended ||= event === 'done';
    });
    if (!ended) problem.value = 'The scene was interrupted.';
  } catch (cause) {
    problem.value = cause instanceof Error ? cause.message : String(cause);
  }
  phase.value = 'idle';
}

export function Scene({ onPlay }: { onPlay: () => void }) {
  if (!network.value?.demo) return null;
  const running = phase.value !== 'idle';
  return (
    <div class="scene">
      <button type="button" onClick={() => { onPlay(); void play(); }} disabled={running || link.value !== 'live'}>
        {running ? 'Playing …' : 'Play the scene again'}
      </button>
      <p>
        <span role="status" class={problem.value ? 'bad-text' : undefined}>{problem.value ?? status()}</span>
        {awaitsBlock() && <SecondsLeft />}
      </p>
    </div>
  );
}

const renewing = () => takeBack.value?.new_account?.ready === false;
const awaitsBlock = () => phase.value === 'starting' && !renewing();

function status(): string {
  if (awaitsBlock()) return `Starts with ${latest.value ? `block ${latest.value.height + 1}` : 'the next block'}`;
  if (phase.value !== 'idle' && renewing()) return 'Alice is getting a new account.';
  return `Alice pays Bob, who pays Carol at once.${inVault.value ? ' Alice tries to take it back.' : ''} Then the demo refunds Alice.`;
}

/** It stands outside the status, which a screen reader would else read out every second. */
function SecondsLeft() {
  const left = Math.ceil(((latest.value?.at ?? 0) + blockTime.value - now.value) / 1000);
  return <span>{left > 0 ? `, in ${left}\u00a0s` : ', any moment now'}</span>;
}
