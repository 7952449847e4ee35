/** `replay` after an edit that leaves the bug in, and after its fix. */
// @module-tag slow
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  // The bug needs two waits to be equal. SHIFT changes which waits a seed gives.
  'timing.sim.js': `import { simulation } from 'kelpie-dst';
    const { SHIFT, FIXED, WORDS = 'the two have met' } = process.env;
    export default simulation('timing', { faults: 'none' }, async (sim) => {
      if (SHIFT) Math.random();
      const [one, other] = [Math.floor(10 * Math.random()), Math.floor(10 * Math.random())];
      await sim.sleep(one + other);
      sim.assert(FIXED || one !== other, WORDS);
    });`,
  'store.js': `import { existsSync, writeFileSync } from 'node:fs';
    import http from 'node:http';
    const { NAME = 'a', FIXED } = process.env;
    http.createServer((request, response) => {
      if (request.method === 'GET') return response.end(String(existsSync(NAME + '.paid') === existsSync(NAME + '.sent')));
      if (!FIXED) for (const name of ['.paid', '.sent']) writeFileSync(NAME + name, '1');
      response.end();
    }).listen(80);`,
  'store.sim.js': `import { simulation } from 'kelpie-dst';
    const { NAME = 'a', FIXED = '' } = process.env;
    export default simulation('store', async (sim) => {
      sim.host('store', './store.js', { env: { NAME, FIXED } });
      await sim.sleep(100);
      await fetch('http://store', { method: 'POST', signal: AbortSignal.timeout(1_000) }).catch(() => {});
      const read = () => fetch('http://store').then((response) => response.text(), () => sim.sleep(500).then(read));
      sim.assert((await read()) === 'true', 'paid, and not sent');
    });`,
  'likes.js': `import http from 'node:http';
    import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    const { KEY, FIXED, BROKEN } = process.env;
    http.createServer(async (request, response) => {
      // Two requests that begin together seldom meet, so the trial needs its hold.
      await new Promise((resolve) => setTimeout(resolve, 900 * Math.random()));
      if (BROKEN) response.statusCode = 500;
      else await (FIXED ? redis.incr(KEY) : redis.set(KEY, Number(await redis.get(KEY)) + 1));
      response.end();
    }).listen(80);`,
  'kept.js': `import { check } from 'kelpie-dst';
    const { default: simulation } = await import('./' + process.argv[2] + '.sim.js');
    await check(simulation, { seeds: 1, keep: [process.argv[3]] });`,
  'likes.races.js': `import { redis } from 'kelpie-dst';
    const { KEY = 'likes', FIXED = '', BROKEN = '' } = process.env;
    export default { app: './likes.js', env: { KEY, FIXED, BROKEN }, hosts: { redis: redis() }, requests: { like: ['POST', '/like'] } };`,
});
afterAll(() => project.remove());

function replay(variables: string, path: string) {
  const { code, output } = project.shell(`${variables} kelpie-dst replay ${path} --json`);
  const { outcome, recheck, reproduce } = JSON.parse(output);
  return { code, outcome, runs: recheck?.runs, reproduce };
}

const kept = (variables: string, name: string, path: string) => project.shell(`${variables} node kept.js ${name} ${path}`);

describe('a simulation', () => {
  beforeAll(() => {
    project.shell('kelpie-dst storm --scenario ./timing.sim.js --seeds 100 --fail-fast --workers 1 --no-shrink --out timing');
    project.shell('cp timing/failures/01-*.json kept.json');
  });

  test('fails on a nearby schedule after its timing has shifted, and is gone after its fix', () => {
    const shifted = replay('SHIFT=1', 'timing/failures/01-*.json');
    expect(shifted).toMatchObject({ code: 1, outcome: 'drifted', runs: expect.any(Number) });
    expect(project.shell(`SHIFT=1 ${shifted.reproduce}`).output).toMatch(/^reproduced: /m);
    expect(replay('SHIFT=1 FIXED=1', 'timing/failures/01-*.json')).toMatchObject({ code: 0, outcome: 'gone', runs: 200 });
    expect(kept('SHIFT=1', 'timing', 'kept.json')).toMatchObject({ code: 1, output: expect.stringContaining('on a nearby schedule') });
  });

  test('still fails on a nearby schedule after its message has changed', { tags: 'full' }, () => {
    expect(replay('SHIFT=1 WORDS=collision', 'timing/failures/01-*.json')).toMatchObject({ code: 1, outcome: 'changed' });
    expect(kept('SHIFT=1 WORDS=collision', 'timing', 'kept.json')).toMatchObject({ code: 1, output: expect.stringContaining('collision') });
  });

  test('passes as a kept case after its fix', { tags: 'full' }, () => {
    expect(kept('SHIFT=1 FIXED=1', 'timing', 'kept.json').code).toBe(0);
  });

  test('shows what a seed that passes has checked', { tags: 'full' }, () => {
    expect(project.shell('FIXED=1 kelpie-dst replay 1 --scenario ./timing.sim.js').output).toMatch(/What was checked: 1 invariant holds/);
  });

  test('aims a crash at other steps after a file was renamed', { tags: 'full' }, () => {
    project.shell('kelpie-dst explore --scenario ./store.sim.js --crash-points --workers 1 --out point.json');
    expect(replay('NAME=order', 'point.json')).toMatchObject({ code: 1, outcome: 'drifted', runs: expect.any(Number) });
    expect(kept('NAME=order', 'store', 'point.json').output).toContain('on a nearby schedule');
    expect(replay('FIXED=1', 'point.json')).toMatchObject({ code: 0, outcome: 'gone' });
  });
});

test('a finding of races is searched again after a key was renamed', { tags: 'full' }, () => {
  project.shell('kelpie-dst races ./likes.races.js --workers 1 --triples 0 --fail-fast --out found');
  const saved = 'found/likes-lost-update-like.json';
  expect(replay('KEY=hearts', saved)).toMatchObject({ code: 1, outcome: 'drifted', runs: expect.any(Number) });
  const fixed = replay('KEY=hearts FIXED=1', saved);
  expect(fixed).toMatchObject({ code: 0, outcome: 'gone' });
  expect(fixed.runs).toBeGreaterThan(0);
  expect(replay('BROKEN=1', saved)).toMatchObject({ code: 3, outcome: 'unknown', runs: 0 });
});
