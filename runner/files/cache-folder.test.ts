// @own-process It mocks modules.
import { homedir } from 'node:os';
import { join, parse } from 'node:path';
import { expect, test, vi } from 'vitest';
import { cacheFolder } from './cache-folder.js';

vi.mock(import('node:os'), async (original) => ({ ...(await original()), homedir: vi.fn((await original()).homedir) }));

const { root } = parse(process.execPath);

test('the folder is in the cache of the user, or where XDG_CACHE_HOME says', () => {
  expect(cacheFolder({})).toBe(join(homedir(), '.cache', 'kelpie-dst'));
  expect(cacheFolder({ XDG_CACHE_HOME: '' })).toBe(cacheFolder({}));
  expect(cacheFolder({ XDG_CACHE_HOME: 'relative' })).toBe(cacheFolder({}));
  expect(cacheFolder({ XDG_CACHE_HOME: root })).toBe(join(root, 'kelpie-dst'));
});

test('without a home, the folder is below the root and never in the working directory', () => {
  vi.mocked(homedir).mockReturnValueOnce('');
  expect(cacheFolder({})).toBe(join(root, '.cache', 'kelpie-dst'));
  vi.mocked(homedir).mockImplementationOnce(() => {
    throw new Error('the user of the process has no entry in the list of users');
  });
  expect(cacheFolder({})).toBe(join(root, '.cache', 'kelpie-dst'));
});
