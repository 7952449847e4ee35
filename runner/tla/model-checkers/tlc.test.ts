/** TLC, if it is installed, and scripts in place of a Java that is missing, too old, or never ends. */
// @module-tag slow
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { tlcPlace as place } from '../../fixtures/installed-tlc.js';
import { checksSmallModels, COUNTER, smallModel } from '../../fixtures/small-models.js';
import { type ModelCheckErrorCode } from './model-check-error.js';
import { DEFAULT_BOUNDS } from './model-checker.js';
import { tlcGraph } from '../../fixtures/tlc-graph.js';
import { findTlc, installedJar, tlcChecker, type TlcPlace, tlcVersion } from './tlc.js';
import type { Model } from '../../../src/core/tla.js';

const model = (body: string, config: string): Model => smallModel(body, config, 'M_Bug.cfg');

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-tlc-test-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

const ENTRY = 'PK\u0003\u0004 tlc2/TLC.class';

/** A script in place of `java`, and a file that looks like the jar. */
function standIn(name: string, script: string): TlcPlace {
  const home = join(folder, name);
  mkdirSync(home);
  const java = join(home, 'java');
  const jar = join(home, 'tla2tools.jar');
  writeFileSync(java, `#!/bin/sh\n${script}\n`);
  writeFileSync(jar, ENTRY);
  chmodSync(java, 0o755);
  return { java, jar };
}

const ANY = model(COUNTER, 'INVARIANT Natural\n');

describe('finding TLC', () => {
  test('the flag has priority over the environment, and that over the installed jar', { tags: 'full' }, async () => {
    const [first, second] = [join(folder, 'first.jar'), join(folder, 'second.jar')];
    for (const path of [first, second]) writeFileSync(path, ENTRY);
    const environment = { TLA2TOOLS_JAR: second, XDG_CACHE_HOME: folder, JAVA_HOME: '/opt/java' };
    expect(await findTlc({ jar: first, environment })).toEqual({ jar: first, java: '/opt/java/bin/java' });
    expect(await findTlc({ environment })).toMatchObject({ jar: second });
    mkdirSync(join(folder, 'kelpie-dst'));
    writeFileSync(installedJar(environment), ENTRY);
    expect(await findTlc({ environment: { XDG_CACHE_HOME: folder } })).toEqual({ jar: installedJar(environment), java: 'java' });
  });

  test('a missing jar and another file are reported with a remedy', { tags: 'full' }, async () => {
    const none = join(folder, 'none.jar');
    await expect(findTlc({ jar: none })).rejects.toMatchObject({
      code: 'jar-missing',
      environment: true,
      message: `TLC is not installed at ${none}; install it with 'kelpie-dst spec install-tlc', or name another file with --tlc-jar or TLA2TOOLS_JAR`,
    });
    const junk = join(folder, 'junk.jar');
    writeFileSync(junk, 'junk');
    await expect(findTlc({ jar: junk })).rejects.toMatchObject({
      code: 'jar-invalid',
      message: expect.stringContaining('is not tla2tools.jar') as string,
    });
    await expect(findTlc({ jar: folder })).rejects.toMatchObject({ code: 'jar-invalid' });
  });
});

describe('a Java that', () => {
  const check = (place: TlcPlace, seconds = 20) => tlcChecker(place).check(ANY, { bounds: { ...DEFAULT_BOUNDS, seconds } });

  test('is missing', { tags: 'full' }, async () => {
    await expect(check({ jar: 'any', java: join(folder, 'no-java') })).rejects.toMatchObject({
      code: 'java-missing',
      environment: true,
      message: expect.stringMatching(/no-java' cannot be started \(ENOENT\); install a Java runtime/) as string,
    });
  });

  test('is too old', { tags: 'full' }, async () => {
    const text =
      'Error: LinkageError occurred while loading main class tlc2.TLC\\n\\tjava.lang.UnsupportedClassVersionError: tlc2/TLC has been compiled by a more recent version of the Java Runtime (class file version 55.0), this version of the Java Runtime only recognizes class file versions up to 52.0';
    await expect(check(standIn('old', `printf '${text}' >&2; exit 1`))).rejects.toMatchObject({
      code: 'java-too-old',
      message: expect.stringMatching(/needs Java 11, and '.*' is Java 8; install a newer one or set JAVA_HOME/) as string,
    });
  });

  test('does not find TLC in the jar', { tags: 'full' }, async () => {
    const place = standIn('empty', "echo 'Error: Could not find or load main class tlc2.TLC' >&2; exit 1");
    await expect(check(place)).rejects.toMatchObject({ code: 'jar-invalid' });
  });

  test('prints nothing', { tags: 'full' }, async () => {
    await expect(check(standIn('mute', 'exit 3'))).rejects.toMatchObject({
      code: 'engine-failed',
      message: 'TLC did not start: it printed nothing',
    });
  });

  // The first releases of 2.15 nest the message; later ones print only the inner one.
  test('reports an exception has the message inside it', { tags: 'full' }, async () => {
    const output = `@!@!@STARTMSG 1000:1 @!@!@
TLC threw an unexpected exception.
: @!@!@STARTMSG 2169:0 @!@!@
The second argument of %% is 0
@!@!@ENDMSG 2169 @!@!@
@!@!@ENDMSG 1000 @!@!@`;
    await expect(check(standIn('nested', `printf '${output}\\n'`))).rejects.toMatchObject({
      code: 'evaluation',
      message: 'M.tla with M_Bug.cfg: The second argument of % is 0',
    });
  });

  test('gets a flag for deadlocks, because the first releases of 2.15 do not know the keyword', { tags: 'full' }, async () => {
    const place = standIn('flags', `{ echo "$@"; cat M.cfg; } >${join(folder, 'asked')}; exit 3`);
    const asked = async (config: string): Promise<string> => {
      await expect(tlcChecker(place).check(model(COUNTER, config), { traceless: true })).rejects.toMatchObject({ code: 'engine-failed' });
      return readFileSync(join(folder, 'asked'), 'utf8');
    };
    const without = await asked('CHECK_DEADLOCK FALSE\nINVARIANT Natural\n');
    expect(without).toMatch(/ -deadlock [^]*INVARIANT Natural/);
    expect(without).not.toContain('CHECK_DEADLOCK');
    expect(await asked('INVARIANT Natural\n')).not.toContain('-deadlock');
  });

  test('never ends is ended at the bound', { tags: 'full' }, async () => {
    const begun = performance.now();
    const bounds = { ...DEFAULT_BOUNDS, seconds: 0.5 };
    // Without a trace, the steps need no names from the embedded engine, which has the same bound.
    const checked = tlcChecker(standIn('slow', 'exec sleep 60')).check(model(COUNTER, 'INVARIANT Small\n'), { bounds, traceless: true });
    await expect(checked).rejects.toMatchObject({
      code: 'time-bound',
      message: 'TLC did not finish M_Bug.cfg within 0.5 s; allow more time with --timeout',
    });
    expect(performance.now() - begun).toBeLessThan(10_000);
  });

  test('is ended after an abort, and leaves no folder behind', { tags: 'full' }, async () => {
    // Other tests run TLC at the same time.
    const own = join(folder, 'own');
    mkdirSync(own);
    vi.stubEnv('TMPDIR', own);
    const controller = new AbortController();
    const reason = new Error('enough');
    const pending = tlcChecker(standIn('endless', 'exec sleep 60')).check(ANY, { signal: controller.signal });
    setTimeout(() => controller.abort(reason), 1_000);
    await expect(pending).rejects.toBe(reason);
    vi.unstubAllEnvs();
    expect(readdirSync(own)).toEqual([]);
  });
});

describe.skipIf(place === undefined)('TLC', () => {
  const tlc = { ...tlcChecker(place), graph: (given, options) => tlcGraph(place, given, options) };

  checksSmallModels(tlc);

  test('has a version', { tags: 'full' }, async () => expect(place && (await tlcVersion(place))).toMatch(/^\d+\.\d+/));

  test('a deadlock, and a temporal property that fails', async () => {
    const stuck = "Init == x = 0\nStep == x < 1 /\\ x' = 1\nNext ==\n    \\/ Step\n\nLive == <>(x = 1)";
    expect(await tlc.check(model(stuck, ''))).toMatchObject({ verdict: 'deadlock', depth: 2 });
    const result = await tlc.check(model(stuck, 'CHECK_DEADLOCK FALSE\nPROPERTY Live\n'));
    expect(result).toMatchObject({ verdict: 'liveness', trace: [{ state: { x: 0 } }] });
  });

  test('the graph equals that of the embedded engine', { tags: 'full' }, async () => {
    const graph = await tlc.graph(ANY);
    expect(graph.states.map(({ x }) => x)).toEqual([0, 1, 2, 3, 4, 5]);
    expect(graph.initial).toEqual([0]);
    expect(graph.steps).toBe(5 + 4 + 1);
    await expect(tlc.graph(model(COUNTER, 'INVARIANT Small\n'))).rejects.toMatchObject({ code: 'violated' });
  });

  const refused: readonly (readonly [string, string, string, ModelCheckErrorCode, RegExp])[] = [
    ['a module that is not TLA+', "Init == x = 0\nNext == x' = (1 +", '', 'parse', /^M\.tla:6:1: Encountered/],
    ['a name that is not defined', "Init == x = 0\nNext == x' = Foo(x)", '', 'parse', /^M\.tla:5:14: Unknown operator: `Foo'\.$/],
    ['an invariant that is not there', COUNTER, 'INVARIANT Nope\n', 'config', /^M_Bug\.cfg: .*Nope/],
    ['a constant without a value', `CONSTANT N\n${COUNTER}`, '', 'config', /^M_Bug\.cfg: .*N is not assigned a value/],
    [
      'an expression without a value',
      "Init == x = 0\nNext == x' = 1 % x",
      '',
      'evaluation',
      /^M\.tla with M_Bug\.cfg: The second argument of %/,
    ],
  ];
  test.each(refused)('no verdict: %s', { tags: 'full' }, async (_, body, config, code, message) => {
    await expect(tlc.check(model(body, config))).rejects.toMatchObject({ code, message: expect.stringMatching(message) as string });
  });

  test('the bound of states limits a graph, and not a verdict', { tags: 'full' }, async () => {
    const bounds = { ...DEFAULT_BOUNDS, states: 5 };
    expect(await tlc.check(ANY, { bounds })).toMatchObject({ verdict: 'holds', distinctStates: 6 });
    await expect(tlc.graph(ANY, { bounds })).rejects.toMatchObject({ code: 'states-bound' });
  });
});
