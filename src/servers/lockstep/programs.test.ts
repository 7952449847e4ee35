import { expect, test } from 'vitest';
import { findProgram, MONGOD, MYSQLD } from './programs.js';

const printing = (text) => () => Promise.resolve(text);
const missing = () => Promise.reject(new Error('ENOENT'));

test.each([
  [MYSQLD, '/usr/sbin/mysqld  Ver 8.4.2 for Linux on x86_64', '8.4.2'],
  [MYSQLD, 'mysqld  Ver 9.1.0 for macos14', '9.1.0'],
  [MONGOD, 'db version v8.0.23\nBuild Info', '8.0.23'],
])('accepts a supported version %#', async (binary, printed, version) => {
  expect(await findProgram(binary, {}, printing(printed))).toEqual({ path: binary.name, version });
});

test.each([
  [{}, missing, 'there is no mysqld on PATH, and KELPIE_DST_MYSQLD is not set'],
  [{ KELPIE_DST_MYSQLD: '/nowhere' }, missing, "KELPIE_DST_MYSQLD names '/nowhere', which does not start"],
  [{ KELPIE_DST_MYSQLD: 'mysql://root:secret@db' }, missing, /^KELPIE_DST_MYSQLD is a URL, but must be the path of the program mysqld$/],
  [{}, printing('mysqld  Ver 10.11.6-MariaDB-0+deb12u1'), 'and not MariaDB'],
  [{}, printing('mysqld  Ver 5.7.44 for Linux'), "it says 'mysqld  Ver 5.7.44 for Linux', and it must be MySQL 8.0 or later"],
])('says what is wrong %#', async (environment, run, message) => {
  await expect(findProgram(MYSQLD, environment, run)).rejects.toThrow(message);
});
