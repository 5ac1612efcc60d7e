/** Shared fixtures for the console tests: a server with a table, a browser, and its pages. */
import {
  type _Record,
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import {
  type ConsoleOptions,
  type ConsolePage,
  openConsole,
  startBrowser,
} from '../support/clients/browser.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

export interface ServedConsole {
  server(): Tessera;
  browser(): Browser;
  /** Opens the console by the link that the server has printed, ready for typing. */
  open(options?: ConsoleOptions): Promise<ConsolePage>;
}

/**
 * Sets up one browser and one server for a test file, with the records in the table plant.pumps. A
 * test fails if a page that it opened reports an error.
 */
export function serveConsole(
  Records: _Record[],
  args: readonly string[] = ['--in-memory'],
): ServedConsole {
  let server: Tessera;
  let browser: Browser;
  const pages: ConsolePage[] = [];

  beforeAll(async () => {
    [server, browser] = await Promise.all([startTessera({ args }), startBrowser()]);
    const names = { DatabaseName: 'plant', TableName: 'pumps' };
    await server.write.send(new CreateDatabaseCommand(names));
    await server.write.send(new CreateTableCommand(names));
    await server.write.send(new WriteRecordsCommand({ ...names, Records }));
  });

  afterEach(async () => {
    const complaints = pages.flatMap((page) => page.complaints);
    for (const page of pages.splice(0)) await page.context().close();
    expect(complaints).toEqual([]);
  });

  afterAll(async () => {
    await browser?.close();
    await server?.dispose();
  });

  return {
    server: () => server,
    browser: () => browser,
    async open(options) {
      const page = await openConsole(browser, server, options);
      pages.push(page);
      await page.locator('.cm-content').waitFor();
      return page;
    },
  };
}
