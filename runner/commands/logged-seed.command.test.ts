/** What a reader of a log can do with a seed of Kelpie. */
// @module-tag slow
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { UserProject } from '../fixtures/user-project.js';

const { version } = manifest;
const ORIGIN = { version, node: process.versions.node, platform: process.platform, arch: process.arch };
const project = new UserProject({ 'package.json': '{ "name": "kelpie-dst" }' });
afterAll(() => project.remove());

const kelpie = (line: string) => project.shell(`npx kelpie-dst ${line}`);
const documentOf = (line: string) => JSON.parse(project.shell(`npx kelpie-dst ${line} --json 2>/dev/null`).output);

describe('a failure of a storm without --scenario', () => {
  const STORM = 'storm --seeds 3 --from 1 --workers 1 --bug kv-write-through --no-shrink --out found';
  let report;
  let group;
  beforeAll(() => {
    report = documentOf(STORM);
    group = report.failures.find(({ scenario }) => scenario !== 'kelpie-cluster');
  });

  test('repeats from its number and the bug alone', () => {
    const { seed, traceHash } = group.smallest;
    expect(group.reproduce).toBe(`npx kelpie-dst run --seed ${seed} --bug kv-write-through`);
    expect(documentOf(`run --seed ${seed} --bug kv-write-through`)).toMatchObject({
      scenario: group.scenario,
      traceHash,
      origin: { version },
    });
  });

  test('is the same for replay and shrink', { tags: 'full' }, () => {
    const { seed, traceHash } = group.smallest;
    expect(kelpie(`run --seed ${seed} --bug kv-write-through`).output).toContain(
      `\n  npx kelpie-dst shrink ${seed} --bug kv-write-through\n`,
    );
    expect(documentOf(`replay ${seed} --bug kv-write-through`)).toMatchObject({ outcome: 'reproduced', traceHash, origin: { version } });
    expect(documentOf(`shrink ${seed} --bug kv-write-through --runs 2`)).toMatchObject({
      case: { scenario: group.scenario },
      origin: { version },
    });
  });

  test('keeps the version and the weights of its storm', () => {
    expect(report.origin).toEqual(ORIGIN);
    const header = JSON.parse(project.read('found/storm.json'));
    expect(header.origin).toEqual(ORIGIN);
    // As a later version finds it, whose weights differ.
    const earlier = { ...header, origin: { version: '0.5.9' }, plan: { ...header.plan, mix: header.plan.mix.map((weight) => 2 * weight) } };
    project.write({ 'found/storm.json': JSON.stringify(earlier) });
    expect(kelpie('report found').output).toMatch(/^ {2}version +kelpie-dst 0\.5\.9$/m);
    expect(kelpie(`${STORM} --resume`)).toMatchObject({
      code: 1,
      output: expect.stringContaining('The storm began with kelpie-dst 0.5.9'),
    });
  });

  test('is replayed with a hint if another version saved it', () => {
    const path = project.shell('ls found/failures/01-*.json').output.trim();
    const { origin, ...unsigned } = JSON.parse(project.read(path));
    expect(origin).toEqual(ORIGIN);
    project.write({ 'old.json': JSON.stringify(unsigned) });
    expect(kelpie('replay old.json').output).toContain(
      `saved by an earlier version of kelpie-dst, and this is kelpie-dst ${version}, Node `,
    );
  });
});

test('a fault that neither the scenario of a seed nor the cluster can have runs in another', () => {
  expect(documentOf('run --seed 49 --fault sandbox/boot-fail').scenario).toMatch(/sandbox|snapshot|teleport|aimed/);
});

test('the examples with a known bug show what the help promises', () => {
  const example = (command: string) =>
    new RegExp(`kelpie-dst (${command} .*--bug racy-claim)`).exec(kelpie(`${command} --help-all`).output)[1];
  const { code, output } = kelpie(`${example('run')} --verbose`);
  expect(code).toBe(1);
  expect(output).toContain('Violated: An actor is active in one place.');
  expect(output).toMatch(/^> +\d+\.\d+ m?s {2}.+ {2}\(src\/kelpie\/[\w./-]+\.ts:\d+, event \d+\)$/m);
  expect(output).toMatch(/^State of .+ in the spec Kelpie\w+, /m);
  const [, story = ''] = /^What led there:\n((?:.+\n)+)/m.exec(output) ?? [];
  expect(story.match(/^. +\d/gm)?.length).toBeLessThanOrEqual(29);
  const owners = [...output.matchAll(/^> .* (n\d) +takes (\S+) with token (\d+) /gm)];
  expect(new Set(owners.map(([, node]) => node)).size).toBe(2);
  expect(new Set(owners.map(([, , actor]) => actor)).size).toBe(1);
  expect(kelpie(`${example('shrink')} --budget 1ms --workers 1`).code).toBe(1);
});
