// What the page keeps in the browser. A browser may refuse even to be asked: then it lasts as long as the tab.

/** What the browser did not take. */
const unsaved = new Map<string, string | null>();

/** The text under a key; null if there is none. */
export function kept(key: string): string | null {
  if (unsaved.has(key)) return unsaved.get(key) ?? null;
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

/** Keeps a text, or with null forgets it, and reports whether that outlives a reload. */
export function keep(key: string, text: string | null): boolean {
  try {
    if (text === null) localStorage.removeItem(key);
    else localStorage.setItem(key, text);
    unsaved.delete(key);
    return true;
  } catch {
    unsaved.set(key, text);
    return false;
  }
}
