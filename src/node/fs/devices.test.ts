import { test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';

test('/dev/null takes every write and reads as empty', () =>
  expectAsInNode(`const fs = require('fs'), { devNull } = require('os'); fs.writeFileSync(devNull, 'a');
    fs.createWriteStream(devNull, { flags: 'a' }).end('b').on('close', async () => {
      const handle = await fs.promises.open(devNull, 'r+');
      console.log((await handle.write('cd')).bytesWritten, (await handle.readFile()).length, await handle.close());
    });`));

test('/dev/urandom exists and gives random bytes', () =>
  expectAsInNode(`const fs = require('fs'), fd = fs.openSync('/dev/urandom'), [one, two] = [Buffer.alloc(16), Buffer.alloc(16)];
    console.log(fs.readSync(fd, one), fs.readSync(fd, two), one.equals(two), fs.closeSync(fd), ['/dev/random', '/dev/null'].map(fs.existsSync));
    fs.createReadStream('/dev/urandom', { end: 7 }).on('data', ({ length }) => console.log(length));`));
