import { describe, expect, it } from 'vitest';
import { InvalidCredentials } from '../../host/credentials.ts';
import { MetadataDamaged } from '../../substrate/metadata/api.ts';
import { LogCorruption, LogIncomplete, LogTooNew } from '../../substrate/wal/api.ts';
import { explainStart, StartFailure } from './start-failure.ts';

const settings = { host: '127.0.0.1', port: 8453, dataDir: '/data', inMemory: false };

function systemError(code: string, syscall: string): Error {
  return Object.assign(new Error(`${code}: it failed, ${syscall}`), { code, syscall });
}

const textOf = (error: Error): string => {
  const explained = explainStart(error, settings);
  expect(explained).toBeInstanceOf(StartFailure);
  return (explained as StartFailure).message;
};

describe('explainStart', () => {
  it.each([
    ['EADDRINUSE', 'listen', /^port 8453 .* in use; .* --port$/],
    ['EACCES', 'listen', /^port 8453 .* may not be used .* --port$/],
    ['EADDRNOTAVAIL', 'listen', /^cannot listen on 127\.0\.0\.1 .* --host$/],
    ['ENOTFOUND', 'getaddrinfo', /^cannot listen on 127\.0\.0\.1 .* --host$/],
    ['EEXIST', 'mkdir', /^the data directory \/data cannot be used: EEXIST.* --data$/],
    ['EROFS', 'open', /^the data directory \/data cannot be used: EROFS.* --data$/],
    ['EACCES', 'open', /EACCES.*; let the user of this process .*, or choose another directory/],
    ['EISDIR', 'read', /EISDIR.*; restore what was there from a backup, or choose another/],
    ['ENOSPC', 'write', /ENOSPC.*; free some space, or choose another directory with --data$/],
  ])('says what to do about %s of %s', (code, syscall, text) => {
    expect(textOf(systemError(code, syscall))).toMatch(text);
  });

  it('passes on what the credentials file lacks', () => {
    expect(textOf(new InvalidCredentials('mend it'))).toBe('mend it');
  });

  it.each([
    new LogIncomplete('shard-0', 'entry 7 is missing'),
    new LogCorruption({ file: 'a.log', offset: 64, index: 0 }, 'it was changed'),
    new MetadataDamaged('the metadata log is empty, but there are objects'),
  ])('offers to start without what is lost: %s', (error) => {
    expect(textOf(error)).toBe(
      `${error.message}; restore the data from a backup, or start with --accept-loss to continue ` +
        'with what is left',
    );
  });

  it('does not call it a loss that a newer program has written', () => {
    expect(textOf(new LogTooNew('run a newer one'))).toBe('run a newer one');
  });

  it('leaves a fault of ours as it is', () => {
    const fault = new TypeError('undefined is not a function');
    expect(explainStart(fault, settings)).toBe(fault);
    const disk = systemError('ENOSPC', 'write');
    expect(explainStart(disk, { ...settings, inMemory: true })).toBe(disk);
  });
});
