/** exclusively runs f while no other tab of this origin does: two tabs may hold one account. A browser that keeps no site data gives its tabs no way to take turns. */
export async function exclusively<T>(name: string, f: () => Promise<T>): Promise<T> {
  let storage: Storage | undefined;
  try {
    storage = globalThis.localStorage;
  } catch {
    return f(); // it refuses locks too
  }
  const locks = globalThis.navigator?.locks;
  if (locks) return locks.request(name, f);
  return storage ? byStorage(storage, `allegro/lock/${name}`, f) : f();
}

/** How long a tab that says nothing more has its turn, and how long another tab may take to see what this one writes. */
const TURN_MS = 5_000;
const SEEN_MS = 60;

const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));

/** Browsers have locks only for pages that come over https or from this machine. Others write down whose turn it is. */
async function byStorage<T>(storage: Storage, key: string, f: () => Promise<T>): Promise<T> {
  const me = `${Math.random()}`;
  const holder = () => {
    const [who, since] = (storage.getItem(key) ?? '').split(' ');
    return Math.abs(Date.now() - Number(since)) < TURN_MS ? who : undefined;
  };
  const take = () => { storage.setItem(key, `${me} ${Date.now()}`); };
  while (holder() !== me) {
    if (holder() === undefined) take();
    await sleep(SEEN_MS); // of several that take it at once the last one has it
  }
  const still = setInterval(take, TURN_MS / 5);
  try {
    return await f();
  } finally {
    clearInterval(still);
    storage.removeItem(key);
  }
}
