/** Tables of bad input. A process for each row would take a second, so they run here, up to the message and exit code of their error. */
// @module-tag slow
// @own-process commands read the working directory, and load a project
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { reportFailure } from './failure.js';
import { parserOf } from './parser.js';

const before = process.cwd();
const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-bad-input-'));
beforeAll(() => {
  cpSync(join(import.meta.dirname, '..', 'histories', 'examples', 'cas.edn'), join(folder, 'cas.edn'));
  writeFileSync(join(folder, 'broken.json'), '{');
  writeFileSync(join(folder, 'Flag.tla'), '---- MODULE Flag ----\n====\n');
  writeFileSync(join(folder, 'Flag.cfg'), 'INIT Init\nNEXT Next\nINVARIENT IsFlag\n');
  writeFileSync(join(folder, 'empty.md'), '# nothing\n');
  process.chdir(folder);
});
afterAll(() => {
  process.chdir(before);
  rmSync(folder, { recursive: true });
});

/** What the command prints on stderr. It must exit with 2, without a stack trace and with nothing on stdout. */
async function rejectionOf(...args) {
  const printed = { stdout: '', stderr: '' };
  for (const name of Object.keys(printed)) vi.spyOn(process[name], 'write').mockImplementation((text) => Boolean((printed[name] += text)));
  const code = await parserOf(args, undefined)
    .then((parser) => parser.parseAsync())
    .then(
      () => process.exitCode,
      (error) => reportFailure(error, args),
    );
  vi.restoreAllMocks();
  expect({ code, stdout: printed.stdout }, printed.stderr).toEqual({ code: 2, stdout: '' });
  expect(printed.stderr).not.toMatch(/^\s+at /m);
  return printed.stderr;
}

test.each([
  [[], 'no command is given', "See 'kelpie-dst --help'"],
  [['rum'], "did you mean 'run'?"],
  [['run', 'kelpie-cluster'], 'kelpie-cluster'],
  [['run', '--sead', '42'], 'sead', "did you mean '--seed'?", "See 'kelpie-dst run --help'"],
  [['run', '--seed', 'abc'], "'abc' is not a seed", '40 lower-case hex digits of a git commit'],
  [['run', '--seed', '-1'], "'-1' is not a seed"],
  [['run', '--seed', '1.5'], "'1.5' is not a seed"],
  [['run', '--seed', '9007199254740993'], 'seed 9007199254740993 is too large; the largest seed is 9007199254740991'],
  [['run', '--seed', ''], '--seed is empty'],
  [['run', '--seed'], 'seed'],
  [['run', '--seed', '1', '--seed', '2'], '--seed is given 2 times (1, 2); give it once'],
  [['run', '--scenario', 'kelpie-clutser'], "there is no scenario 'kelpie-clutser'; did you mean 'kelpie-cluster'?", 'list scenarios'],
  [['run', '--fault', 'loss'], "there is no fault 'loss'; did you mean 'network/loss'", 'list faults'],
  [['run', '--fault', 'entirely-unlike-any'], "there is no fault 'entirely-unlike-any'\n", 'list faults'],
  [['run', '--fault'], 'fault'],
  [
    ['run', '--scenario', 'zombie-owner', '--fault', 'disk/read-fail'],
    "fault 'disk/read-fail' needs disk, which scenario 'zombie-owner' does not have",
    "'kelpie-dst list scenarios --json' shows what each scenario offers",
  ],
  [['run', '--bug', 'racyclaim'], "there is no bug 'racyclaim'; did you mean 'racy-claim'?", 'list bugs'],
  [['run', '--profile', 'wild'], "--profile 'wild' is not valid; choose one of none, calm, swarm, all, beyond-budget"],
  [['run', '--strategy', 'fifo'], "--strategy 'fifo' is not valid; choose one of random, pct, pos"],
  [
    ['run', '--profile', 'none', '--fault', 'network/loss'],
    '--profile none asks for no fault, and --fault for network/loss only; leave one',
  ],
  [['run', '--profile', 'all', '--fault', 'network/loss'], '--profile all asks for every fault'],
  [['run', '--sim-time', '60'], "--sim-time '60' is not a duration; write a number and a unit, such as 500ms, 60s or 10m"],
  [['run', '--sim-time', '0s'], "--sim-time '0s' is shorter than one microsecond"],
  [['run', '--sim-time', '1us'], 'the chaos phase cannot last 1 us; it takes from 1 ms to 365 days of simulated time'],
  [['run', '--sim-time', '100000h'], 'it takes from 1 ms to 365 days of simulated time'],
  [['run', '--hang-timeout', 'soon'], "--hang-timeout 'soon' is not a duration"],
  [
    ['run', '--trace', 'missing/trace.jsonl'],
    "the trace cannot be written to 'missing/trace.jsonl'",
    'name a file in a writable directory',
  ],
  [['run', '--trace', '.'], "the trace cannot be written to '.'"],
  [['run', '--seed', 'abc', '--json'], "'abc' is not a seed"],
  [['list'], 'list needs one of scenarios, faults, invariants, specs, bugs'],
  [['list', 'fault'], "there is no catalogue 'fault'; did you mean 'faults'?", 'scenarios, faults, invariants, specs, bugs'],
  [['list', 'faults', '--jsn'], "did you mean '--json'?"],
])('%j', async (args, ...texts) => {
  const stderr = await rejectionOf(...args);
  for (const text of texts) expect(stderr).toContain(text);
});

test.each([
  [['--seeds', '0'], "--seeds '0' is not valid; give an integer from 1"],
  [['--workers', 'many'], "--workers 'many' is not valid; give an integer from 1"],
  [['--shard', '3/2'], "--shard '3/2' is none"],
  [['--shard', '1/9', '--seeds', '3'], '3 seeds cannot be shared among 9'],
  [['--from', '1', '--from-git'], '--from and --from-git both name the first seed'],
  [['--from', String(Number.MAX_SAFE_INTEGER)], 'because the largest is 9007199254740991'],
  [['--all', '--scenario', 'kelpie-cluster'], '--all has every scenario'],
  [['--resume'], 'name it with --out'],
  [['--resume', '--out', 'nothing'], "'nothing' has no storm"],
  [['--sceanrio', 'x'], "did you mean '--scenario'?"],
  [['--guided', '50'], 'with --out'],
  [['--guided', '100', '--out', 'x'], '90'],
  [['--guided', '50', '--out', 'x', '--shard', '1/2'], '--from of its own'],
])('storm %j', async (args, text) => expect(await rejectionOf('storm', ...args)).toContain(text));

test.each([
  [
    ['--scenario', 'forwarding'],
    "'forwarding' has no small case to explore; choose one of kelpie-cluster, kv-state-atomicity, single-activation-race",
  ],
  [['--depth', 'deep'], "--depth 'deep'"],
])('explore %j', async (args, text) => expect(await rejectionOf('explore', ...args)).toContain(text));

test.each([
  [['--default-storm', '1000', '--seeds', '5'], '--default-storm and --seeds both say'],
  [['--default-storm', '0'], "--default-storm '0' is not valid"],
  [['--from', '1', '--from', '2', '--storms', '3'], 'leave --storms out'],
  [['racyclaim'], "there is no bug 'racyclaim'; did you mean 'racy-claim'?", 'list bugs'],
  [['--storms', '0'], "--storms '0' is not valid; give an integer from 1"],
  [['--scenario', 'kelpie-clustr'], "did you mean 'kelpie-cluster'?"],
  [['--gate', 'nowhere.md'], "--gate 'nowhere.md' cannot be read", 'bugs --out nowhere.md'],
  [['--gate', 'empty.md'], "--gate 'empty.md' has no bug that was found within"],
])('bugs %j', async (args, ...texts) => {
  const stderr = await rejectionOf('bugs', ...args);
  for (const text of texts) expect(stderr).toContain(text);
});

test.each([
  [['nothing.json'], /^kelpie-dst: 'nothing.json' cannot be read: ENOENT/],
  [['broken.json'], /^kelpie-dst: 'broken.json' is not JSON/],
  [['2', '--runs', '0'], /--runs/],
  [['2', '--scenario', 'kelpie-clustre'], /did you mean 'kelpie-cluster'/],
  [['found/some.json', '--bug', 'racy-claim'], /--bug cannot be used with the file/],
  [['found/some.json', '--profile', 'all'], /--profile cannot be used with the file/],
  [['2', '--seed', '3'], /got both '2' and --seed 3/],
  [[], /shrink needs a case file/],
])('shrink %j', async (args, message) => expect(await rejectionOf('shrink', ...args)).toMatch(message));

test.each([
  ['an unknown spec', ['check', 'wla'], /^kelpie-dst: there is no spec 'wla'; did you mean 'wal'\?\nThe specs are ActorLifecycle, /],
  [
    'an unknown engine',
    ['check', '--engine', 'apalache'],
    /^kelpie-dst: --engine 'apalache' is not valid; choose one of embedded, tlc, both/,
  ],
  ['a typo in its configuration', ['check', 'Flag.tla'], /^kelpie-dst: Flag\.cfg has 'INVARIENT' after/],
  ['an engine given twice', ['check', '--engine', 'tlc', '--engine', 'both'], /^kelpie-dst: --engine is given 2 times/],
  ['a missing jar', ['check', 'wal', '--engine', 'both', '--tlc-jar', 'none.jar'], /^kelpie-dst: TLC is not installed at none\.jar; /],
  ['no command', [], /^kelpie-dst: no command of spec is given/],
])('spec with %s', async (_, args, message) => expect(await rejectionOf('spec', ...args)).toMatch(message));

test.each([
  [['cas.edn'], /--model is missing, and the check depends on it; choose one of register, cas/],
  [['cas.edn', '--model', 'cass'], /cass.*cas/],
  [['cas.edn', '--model', 'cas', '--steps', '0'], /--steps.*1/],
  [['cas.edn', '--model', 'cas', '--consistency', 'serializable'], /--consistency is for transactions/],
  [['cas.edn', '--model', 'lock', '--lease-ms', '1000'], /--time-unit is missing/],
  [['cas.edn', '--model', 'rate-limit', '--limit', '5'], /needs --limit and --window-ms/],
  [['cas.edn', '--model', 'mutex', '--permits', '2'], /--permits is for --model lock/],
  [['nowhere.edn', '--model', 'cas'], /nowhere\.edn cannot be read: .*name the file of a history/],
])('check-history %j', async (args, message) => expect(await rejectionOf('check-history', ...args)).toMatch(message));

test.each([
  [
    'cut.edn',
    ['{:type :invoke, :process 0, :f :read', '{:type :ok, :process 0}'],
    /cut\.edn, line 3: the file ends before the '\}' for the '\{' of line 1/,
  ],
  [
    'type.edn',
    ['{:type :maybe, :process 0, :f :read}'],
    /type\.edn, line 1: field type is "maybe"; it must be one of invoke, ok, fail, info/,
  ],
  [
    'orphan.jsonl',
    ['', '{"type":"ok","process":3,"f":"read","value":1}'],
    /orphan\.jsonl, line 2: .*has not invoked one; is a line missing\?/,
  ],
  [
    'jump.edn',
    ['{:type :invoke, :process 0, :f :jump}'],
    /line 1: field f: this model has no operation jump; it has read, write; choose another model with --model/,
  ],
  ['text.txt', ['hello'], /text\.txt, line 1: .*an operation is a map with the fields type, process, f and value/],
  [
    'array.json',
    ['[', ' {"type":"invoke","process":0,"f":"read"},', ' {"type":"done","process":0,"f":"read"}]'],
    /array\.json, line 3: field type is "done"/,
  ],
  [
    'torn.json',
    ['[', ' {"type":"invoke","process":0,"f":"read"},', ' {"type":}]'],
    /torn\.json, line 3: this is not JSON: "type" has no value/,
  ],
  ['deep.json', [`[{"value": ${'['.repeat(100_000)}${']'.repeat(100_000)}}]`], /deep\.json, line 1: .*nested more than 200 levels deep/],
  ['empty.edn', [], /empty\.edn has no operations; it must have maps such as/],
])('check-history names the line and the remedy for %s', async (name, lines, message) => {
  writeFileSync(name, `${lines.join('\n')}\n`);
  expect(await rejectionOf('check-history', name, '--model', 'register')).toMatch(message);
});
