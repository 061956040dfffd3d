// A real browser, and what every screen must pass in it.
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import axe from 'axe-core';
import { chromium, type Browser, type BrowserContext, type Page } from 'playwright-core';

/** How long a test waits for what should happen at once, on a busy machine. */
const PATIENCE_MS = 180_000;

const WIDTHS = [1280, 390] as const;
const THEMES = ['light', 'dark'] as const;

/** Where screenshots go; unset: nowhere. */
const SHOTS = process.env['ALLEGRO_SHOTS'];
/** Where the screenshots of the README go; unset: nowhere. */
export const README_SHOTS = process.env['ALLEGRO_README_SHOTS'];

/**
 * Starts the browser that ALLEGRO_CHROMIUM names, by default that of Debian's package. A page lives for seconds: it
 * would compile its scripts for speed that it never gets to use.
 */
export async function launch(...flags: string[]): Promise<Browser> {
  const options = {
    executablePath: process.env['ALLEGRO_CHROMIUM'] ?? '/usr/bin/chromium-headless-shell',
    args: ['--in-process-gpu', '--js-flags=--no-opt', ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []), ...flags], // there is no GPU; root has no sandbox
  };
  try {
    return await chromium.launch(options);
  } catch (error) {
    // Chromium occasionally crashes while it starts, before it has loaded any page.
    console.warn('starting the browser again:', error);
    return chromium.launch(options);
  }
}

/** A visitor's tab. faults gathers whatever the page should not have done. */
export interface Visit {
  page: Page;
  context: BrowserContext;
  faults: string[];
}

/** Lets a test that waits in vain tell what the page shows. */
function tellWhatIsShown(page: Page): void {
  const wait = page.waitForFunction.bind(page) as (...args: unknown[]) => Promise<unknown>;
  page.waitForFunction = (async (...args: unknown[]) => {
    try {
      return await wait(...args);
    } catch (problem) {
      console.error(`${page.url()} shows:\n${await page.evaluate(() => document.body.innerText)}`);
      throw problem;
    }
  }) as Page['waitForFunction'];
}

/**
 * Opens a tab at url, in a browser that lacks what the names of absent constructors stand for. Its
 * visitor wants no motion, which only costs time where a test does not look at it.
 */
export async function visit(browser: Browser, url: string, ...absent: string[]): Promise<Visit> {
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, acceptDownloads: true, reducedMotion: 'reduce' });
  context.setDefaultTimeout(PATIENCE_MS);
  await context.addInitScript((names) => {
    for (const name of names) Object.defineProperty(globalThis, name, { value: function () { throw new Error(`this browser has no ${name}`); } });
  }, absent);
  const page = await context.newPage();
  tellWhatIsShown(page);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(`error: ${error.message}`));
  page.on('console', (message) => {
    if (/Content Security Policy|Uncaught|Unhandled/i.test(message.text())) faults.push(message.text());
  });
  await page.goto(url);
  return { page, context, faults };
}

/**
 * Disables the request timeouts of the loaded document. A test can then hold a request for as long as its other steps take on a
 * busy machine.
 */
export async function disableTimeouts(page: Page): Promise<void> {
  await page.evaluate(() => { AbortSignal.timeout = (): AbortSignal => new AbortController().signal; });
}

/** Waits until a screen is there with all its parts. */
export async function loaded(page: Page): Promise<void> {
  await page.waitForFunction(() => document.querySelector('main h1') && !document.querySelector('.loading'));
}

/** Goes to a screen by its address, and returns once it has taken the place of the one before. */
export async function go(page: Page, hash: string): Promise<void> {
  await page.evaluate((to) => new Promise<void>((shown) => {
    const from = location.hash;
    location.hash = to;
    if (location.hash === from) shown();
    else addEventListener('hashchange', () => setTimeout(shown), { once: true }); // the page draws and moves the focus before that
  }), hash);
  await loaded(page);
}

/** Resizes the window, and returns once the drawings have followed it. */
export async function resize(page: Page, width: number, height = 900): Promise<void> {
  await page.setViewportSize({ width, height });
  await page.evaluate(async () => { for (let i = 0; i < 2; i++) await new Promise(requestAnimationFrame); });
}

/** What axe judges, and what of it depends on colours. */
const RULES = { type: 'tag', values: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'] } as const;
const COLOUR_RULES = { type: 'rule', values: ['color-contrast', 'link-in-text-block'] } as const;

/** What is wrong with the page as it is for those who see, hear or move less. */
async function inaccessible(page: Page, rules: typeof RULES | typeof COLOUR_RULES): Promise<string[]> {
  if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(axe.source);
  return page.evaluate(async ({ type, values }) => {
    for (let looks = 1; ; looks++) {
      // A colour is judged once it is what it is to be.
      await Promise.all(document.getAnimations().map((a) => a instanceof CSSTransition && a.finished.catch(() => undefined)));
      // This notice covers whatever happens to be at the bottom of the window, except at the end of the page.
      if (document.querySelector('.standing')) scrollTo(0, document.documentElement.scrollHeight);
      const before = document.body.innerHTML;
      const { violations } = await (globalThis as unknown as { axe: typeof axe }).axe.run({ runOnly: { type, values: [...values] }, resultTypes: ['violations'], preload: false });
      // axe pauses between its rules: of a page that changed meanwhile it has judged a mix that nobody saw.
      if (violations.length > 0 && looks < 3 && document.body.innerHTML !== before) continue;
      return violations.map((v) => `${v.id}: ${v.help}: ${v.nodes.slice(0, 3).map((n) => n.html).join(' | ')}`);
    }
  }, rules);
}

/**
 * Looks at a screen in both themes and widths: no violation that axe knows, nothing wider
 * than the window, and a screenshot of each.
 */
export async function inspect(page: Page, name: string, widths: readonly number[] = WIDTHS): Promise<void> {
  for (const width of widths) {
    await resize(page, width, width === 390 ? 844 : 900);
    for (const theme of THEMES) {
      await page.emulateMedia({ colorScheme: theme });
      const label = `${name}-${width}-${theme}`;
      assert.deepEqual(await inaccessible(page, theme === THEMES[0] ? RULES : COLOUR_RULES), [], `${label}: accessibility`);
      const [wide, window] = await page.evaluate(() => [document.documentElement.scrollWidth, innerWidth]);
      assert.ok((wide ?? 0) <= (window ?? 0), `${label}: the page is ${wide} wide in a window of ${window}`);
      if (!SHOTS) continue;
      await mkdir(SHOTS, { recursive: true });
      const file = join(SHOTS, `${label}.png`);
      await page.screenshot({ path: file, fullPage: true });
    }
  }
  await resize(page, 1280);
  await page.emulateMedia({ colorScheme: null });
}

/** Takes the picture that the README shows of what the window shows. */
export async function pictureForReadme(page: Page, name: string, theme: (typeof THEMES)[number]): Promise<void> {
  if (!README_SHOTS) return;
  await mkdir(README_SHOTS, { recursive: true });
  await page.emulateMedia({ colorScheme: theme });
  await page.screenshot({ path: join(README_SHOTS, `${name}.png`) });
  await page.emulateMedia({ colorScheme: null });
}

/** What the page showed at one moment. */
export interface Moment {
  height: number;
  stages: Record<string, string>;
}

/**
 * Records every change of the height and of stages from now on; the returned function
 * reads the record.
 */
export async function record(page: Page): Promise<() => Promise<Moment[]>> {
  await page.evaluate(() => {
    const moments: { height: number; stages: Record<string, string> }[] = [];
    const look = () => {
      const height = Number(document.querySelector('[data-testid=height]')?.textContent?.replace(/\D/g, '') ?? NaN);
      const rows = [...document.querySelectorAll<HTMLElement>('tr[data-id]')];
      const stages = Object.fromEntries(rows.map((row) => [row.dataset['id'] ?? '', row.dataset['stage'] ?? '']));
      const last = moments[moments.length - 1];
      if (JSON.stringify(last) !== JSON.stringify({ height, stages })) moments.push({ height, stages });
    };
    new MutationObserver(look).observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true, attributeFilter: ['data-stage'] });
    look();
    (globalThis as { moments?: unknown }).moments = moments;
  });
  return () => page.evaluate(() => (globalThis as unknown as { moments: Moment[] }).moments);
}
