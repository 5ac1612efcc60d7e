/** A real browser, Debian's Chromium, for tests of the console. */

import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { consoleLink } from '../../../src/cli/export-lines.ts';
import { bannerKey } from '../servers/banner-key.ts';
import type { Tessera } from '../servers/tessera.ts';

export async function startBrowser(): Promise<Browser> {
  // The windows of the whole browser, and an emulated GPU, would take most of a test's time.
  const executablePath = '/usr/bin/chromium-headless-shell';
  return await chromium.launch({ executablePath, args: ['--disable-gpu'] });
}

export interface ConsolePage extends Page {
  /** The page's errors: exceptions and content security policy violations. */
  readonly complaints: string[];
}

export interface ConsoleOptions extends BrowserContextOptions {
  /**
   * A test that calls `page.route` needs this. If interception is switched on in a page that has
   * loaded, the next key press can overtake it, and its request then misses the route.
   */
  readonly isIntercepted?: boolean;
}

/** Opens the console of a server by the link that it would print to a terminal. */
export async function openConsole(
  browser: Browser,
  server: Pick<Tessera, 'banner'>,
  { isIntercepted, ...options }: ConsoleOptions = {},
): Promise<ConsolePage> {
  const banner = server.banner();
  const [, url = ''] = /Console\s+(\S+)\/console/.exec(banner) ?? [];
  const [, region = ''] = /AWS_REGION=(\S+)/.exec(banner) ?? [];
  const link = consoleLink(
    url,
    banner.includes(' env --data ') ? bannerKey(banner) : undefined,
    region,
  );
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  if (isIntercepted) await context.route('**', (route) => route.continue());
  const page = Object.assign(await context.newPage(), { complaints: [] as string[] });
  page.on('pageerror', (error) => page.complaints.push(String(error.stack)));
  page.on('console', (message) => {
    // Chromium adds inline styles to some pasted text, which the policy then blocks. It also logs
    // every API error response, which the page handles.
    const isUsual = /^(Applying inline style|Failed to load resource)/.test(message.text());
    if (message.type() === 'error' && !isUsual) page.complaints.push(message.text());
  });
  await page.goto(link);
  return page;
}

/** Replaces the text of the editor, as if it were pasted. */
export async function writeSql(page: Page, sql: string): Promise<void> {
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+A');
  await page.keyboard.press('Delete');
  await page.keyboard.insertText(sql);
}
