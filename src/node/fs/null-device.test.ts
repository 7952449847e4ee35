import { test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';

test('/dev/null takes every write and reads as empty', () =>
  expectAsInNode(`const fs = require('fs'), { devNull } = require('os'); fs.writeFileSync(devNull, 'a');
    fs.createWriteStream(devNull, { flags: 'a' }).end('b').on('close', async () => {
      const handle = await fs.promises.open(devNull, 'r+');
      console.log((await handle.write('cd')).bytesWritten, (await handle.readFile()).length, await handle.close());
    });`));
