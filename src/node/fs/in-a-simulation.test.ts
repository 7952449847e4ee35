/** Files of hosts in a whole simulation, where a guard refuses Node's own `fs`. */
import { simTest } from '../../../runner/entries/vitest.js';
import { scaled } from '../../fixtures/effort.js';
import { simulatedFs } from './simulated-fs.js';

simTest('a host keeps a log on its simulated disk', { seeds: 5, faults: 'none' }, async (sim) => {
  const text = await sim.host('server', async (platform) => {
    const fs = simulatedFs({ ...platform, workingDirectory: () => '/app' });
    fs.writeFileSync('log', 'one ');
    await fs.promises.appendFile('log', 'two ');
    await new Promise((resolve) =>
      fs
        .createWriteStream('log', { flags: 'a' })
        .end('three')
        .on('close', () => resolve(undefined)),
    );
    let all = '';
    for await (const part of fs.createReadStream('log', 'utf8')) all += String(part);
    const handle = await fs.promises.open('log');
    for await (const line of handle.readLines()) all += `|${line}`;
    return all;
  }).finished;
  sim.assert(text === 'one two three|one two three', `the log has '${text}'`);
});

const VALUE = 'x'.repeat(5_000);

simTest('a file that is replaced after a sync is always whole, under all faults', { seeds: scaled(40), faults: 'swarm' }, async (sim) => {
  sim.host('server', async (platform) => {
    const fs = simulatedFs({ ...platform, workingDirectory: () => '/app' });
    for (;;) {
      try {
        const found = fs.existsSync('f') ? await fs.promises.readFile('f', 'utf8') : VALUE;
        sim.assert(found === VALUE, `the file has ${found.length} of ${VALUE.length} characters`);
        // Without this sync, some of these seeds fail.
        await fs.promises.writeFile('new', VALUE, { flush: true });
        fs.renameSync('new', 'f');
      } catch (error) {
        // A faulty disk refuses some calls. Anything else is a mistake.
        if (!(error instanceof Error && 'errno' in error)) throw error;
      }
      await platform.sleep(20);
    }
  });
  await sim.sleep(1_000);
});
