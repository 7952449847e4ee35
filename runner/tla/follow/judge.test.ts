/** The evaluator and TLC follow logged steps through unchanged specs. The cases of one spec share a start of TLC. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../src/sim/random.js';
import { tlcPlace } from '../../fixtures/installed-tlc.js';
import { lineOf } from './follow.js';
import { followerOf } from './followers.js';
import { judgeAll } from './judge.js';
import { followedOf } from './judgement.js';
import { StepEvaluator } from './step-evaluator.js';

function mappingOf(source, config, { hidden = [], others = [] } = {}) {
  const module = /MODULE (\w+)/.exec(source)[1];
  return { module, hidden, written: { module, source, config, configName: `${module}.cfg`, others } };
}

async function evaluateAll(runs, [mapping]) {
  const evaluator = new StepEvaluator(followerOf(mapping));
  const judgements = [];
  for (const [{ module, actions, instances }] of runs) {
    const outcome = await evaluator.outcomeOf(instances[0].lines);
    judgements.push([
      { engine: 'embedded', module, actions, objections: outcome.kind === 'accepted' ? [] : [{ ...instances[0], ...outcome }] },
    ]);
  }
  return judgements;
}

const BANK = String.raw`---- MODULE Bank ----
EXTENDS Integers, Sequences
CONSTANT Owners
VARIABLES cash, log, frozen
vars == <<cash, log, frozen>>
Init == cash = [o \in Owners |-> 0] /\ log = <<>> /\ frozen = {}
Pay(o, amount) == /\ o \notin frozen
                  /\ amount # 0
                  /\ cash' = [cash EXCEPT ![o] = @ + amount]
                  /\ log' = Append(log, [owner |-> o, amount |-> amount])
                  /\ UNCHANGED frozen
Freeze(o) == frozen' = frozen \cup {o} /\ UNCHANGED <<cash, log>>
Thaw(o) == frozen' = frozen \ {o} /\ UNCHANGED <<cash, log>>
Note(text) == log' = Append(log, [note |-> text]) /\ UNCHANGED <<cash, frozen>>
Next == \/ \E o \in Owners : Freeze(o) \/ Thaw(o) \/ \E amount \in -5..5 : Pay(o, amount)
        \/ \E text \in {"a \"b\" $c", "é"} : Note(text)
Spec == Init /\ [][Next]_vars /\ WF_vars(Next)
Covered == \A o \in Owners : cash[o] >= 0
StaysFrozen == [][frozen \subseteq frozen']_vars
====`;

const pay = (...args) => ({ action: 'Pay', args });

describe('the evaluator', () => followsSteps(false));
describe.skipIf(tlcPlace === undefined)('TLC', () => followsSteps(true));

function followsSteps(isTlc) {
  /** Each start of TLC takes a second. */
  const costly = isTlc ? { tags: 'full' } : {};

  /** `accepted`, or the result with its reason, for each list of steps. */
  async function judged(mapping, runs, explains = true) {
    const steps = runs.map((run) => {
      const lines = run.map((step) => lineOf([step])).join('\n');
      return [{ module: mapping.module, instances: [{ instance: 'it', lines }], names: [], actions: run.length, steps: run.length }];
    });
    const judgements = await (isTlc ? judgeAll : evaluateAll)(steps, [mapping], { explains });
    return judgements.map(([one]) => [followedOf(one).result, followedOf(one).reason].filter(Boolean).join(': '));
  }

  async function expectAll(mapping, cases) {
    const results = await judged(
      mapping,
      cases.map(([steps]) => steps),
    );
    expect(results).toEqual(cases.map(([, text]) => (text === 'accepted' ? text : expect.stringContaining(text))));
  }

  test('accepts the steps of a spec without a bound, and gives each rejection its own reason', () =>
    expectAll(mappingOf(BANK, 'SPECIFICATION Spec\nCONSTANT Owners = {ann, ben}\nINVARIANT Covered\nPROPERTY StaysFrozen'), [
      [Array.from({ length: 300 }, () => pay('ann', 5)), 'accepted'],
      [[{ ...pay('ann', 2), state: { cash: { ann: 2 }, log: [{ amount: 2 }], frozen: [] } }], 'accepted'],
      [[pay('ann'), { state: { cash: { ann: 3, ben: 0 } } }], 'accepted'],
      [[{ action: 'Freeze' }, { action: 'Freeze', state: { frozen: ['ben', 'ann'] } }], 'accepted'],
      [[{ action: 'Note', args: ['a "b" $c'], state: { log: [{ note: 'a "b" $c' }] } }], 'accepted'],
      [[{ action: 'Freeze', args: ['ann'] }, pay('ann', 1)], String.raw`because o \notin frozen is false (Bank.tla:7); it is step 2 of it`],
      [[pay('ann', 0)], 'because amount # 0 is false (Bank.tla:8)'],
      [[pay('ann', 6)], 'because Next has no such step'],
      [[pay('cy')], 'because Next offers Pay no such arguments'],
      [[{ ...pay('ann', 2), state: { cash: { ann: 3 } } }], 'because it has cash = {"ann":3}, and the spec cash = (ann :> 2 @@ ben :> 0)'],
      [[{ action: 'Note', args: ['é'], state: { log: [{ note: 'é' }] } }], 'accepted'],
      [[{ action: 'Note', args: ['日本'] }], 'because Next has no such step'],
      [[{ ...pay('ann', 2), state: { log: [] } }], 'because it has log = []'],
      [[{ action: 'Freeze', args: ['ann'], state: { frozen: ['ann', 'ben'] } }], 'because it has frozen = ["ann","ben"]'],
      [[pay('ann', 1), pay('ann', -2)], 'because it violates Covered (Bank.tla:18)'],
      [
        [
          { action: 'Freeze', args: ['ann'] },
          { action: 'Thaw', args: ['ann'] },
        ],
        'because it violates StaysFrozen',
      ],
      [[pay('ann', 'much')], 'because Next has no such step'],
      [[pay('ann', '2')], 'accepted'],
    ]));

  test('takes an argument from an infinite set, and blames no run for what it cannot evaluate', costly, () => {
    const source = String.raw`---- MODULE Tickets ----
EXTENDS Integers, TLC
CONSTANT Numbers
VARIABLES newest, calls
Init == newest = 0 /\ calls = <<>>
\* A ticket is new.
Fresh(number) == number > newest
Issue(number) == Fresh(number) /\ newest' = number /\ UNCHANGED calls
Offer(n) == n # 13 /\ Issue(n) /\ n # 14
Double == newest' = newest * 2 /\ UNCHANGED calls
RECURSIVE Deep(_)
Deep(n) == 1 + Deep(n + 1)
Sink == newest' = Deep(0) /\ UNCHANGED calls
Begin == \E id \in {"a", "b"} : calls' = (id :> 0) /\ UNCHANGED newest
Call(id) == calls[id] = 0 /\ UNCHANGED <<newest, calls>>
Next == Double \/ Sink \/ Begin \/ (\E id \in DOMAIN calls : Call(id)) \/ \E n \in Numbers : Offer(n)
====`;
    const issue = (number) => ({ action: 'Issue', args: [number] });
    return expectAll(mappingOf(source, 'INIT Init\nNEXT Next\nCONSTANT Numbers <- Nat'), [
      [[issue(3), issue('70000')], 'accepted'],
      [
        [issue(3), issue(3)],
        `rejected: the condition "A ticket is new" does not hold: ${isTlc ? 'TLC rejects' : 'the spec forbids'} Issue(3), because Fresh(number) is false`,
      ],
      [[issue(-1)], isTlc ? 'because Next has no such step' : 'because Fresh(number) is false'],
      ...[13, 14].map((number) => [[issue(number)], 'because Next has no such step']),
      [[{ action: 'Begin' }, { action: 'Call', args: ['b'] }], 'accepted'],
      [
        [issue(2 ** 30), { action: 'Double' }],
        isTlc
          ? 'undecided: TLC cannot evaluate step 2, Double: Overflow'
          : 'undecided: step 2, Double, has an error at Tickets.tla:10:21: cannot evaluate newest * 2',
      ],
      [[{ ...issue(1), state: { newest: 2 ** 40 } }], "overflows TLC's integers"],
      [
        [{ action: 'Sink' }],
        isTlc ? 'undecided: TLC cannot evaluate step 1, Sink: java.lang.StackOverflowError' : 'its recursion is too deep',
      ],
    ]);
  });

  test('judges the safety properties of a configuration, and lists the others', async () => {
    const source = String.raw`---- MODULE Meters ----
EXTENDS Naturals
VARIABLE m
Homes == {"a", "b", "c", "d", "e", "f"}
Init == m = [h \in Homes |-> 0]
Set(h, n) == m' = [m EXCEPT ![h] = n]
Next == \E h \in Homes, n \in 0..3 : Set(h, n)
Below(h, n) == [](m[h] < n)
All == \A h \in Homes : [](m[h] < 3) /\ <>(m[h] = 1)
Called == \A h \in {"a"} : Below(h, 2)
Rises == \A h \in Homes : h = "b" => [][m'[h] >= m[h]]_m
Never == LET h == "c" IN ~<>(m[h] = 2)
Either == [](m["d"] = 0) \/ [](m["e"] = 0)
Later == [](m["f"] = 1 => [](m["f"] = 1))
====`;
    const mapping = mappingOf(source, 'INIT Init\nNEXT Next\nPROPERTIES All Called Rises Never Either Later');
    const set = (...args) => ({ action: 'Set', args });
    await expectAll(mapping, [
      [[set('a', 1), set('a', 0), set('b', 2), set('c', 1), set('d', 1)], 'accepted'],
      [[set('e', 3)], 'violates All'],
      [[set('a', 2)], 'violates Called'],
      [[set('b', 1), set('b', 0)], 'violates Rises'],
      [[set('c', 2)], 'violates Never'],
    ]);
    expect(followerOf(mapping).spec.dropped.map((text) => text.split(' ').at(-1))).toEqual(['All', 'Either', 'Later']);
  });

  test('follows a spec whose Next cannot be copied, or is replaced in part', costly, async () => {
    const source = String.raw`---- MODULE Own ----
EXTENDS Naturals
VARIABLE x
LOCAL Small == 1..2
Init == x = 0
Set(n) == x' = n
Some == \E n \in Small : Set(n)
More == \E n \in 1..3 : Set(n)
Next == Some
====`;
    const set = (n) => [{ action: 'Set', args: [n] }];
    await expectAll(mappingOf(source, 'INIT Init\nNEXT Next'), [
      [set(2), 'accepted'],
      [set(3), 'Next has no such step'],
    ]);
    await expectAll(mappingOf(source.replace('LOCAL ', ''), 'INIT Init\nNEXT Next\nCONSTANT Some <- More'), [[set(3), 'accepted']]);
  });

  test('says why it cannot evaluate a spec', costly, () =>
    expect(
      judged(
        mappingOf(
          BANK.replace('cash[o] >= 0', '\\E n \\in Nat : cash[o] = n'),
          'SPECIFICATION Spec\nCONSTANT Owners = {ann}\nINVARIANT Covered',
        ),
        [[pay('ann', 1)]],
      ),
    ).rejects.toThrow(isTlc ? 'Bank.cfg: TLC encountered a non-enumerable quantifier bound Nat' : 'Bank.tla:18:39: cannot evaluate Nat'),
  );

  test('follows the actions of an instance', () => {
    const counter = "---- MODULE Counter ----\nEXTENDS Naturals\nVARIABLE n\nInit == n = 0\nAdd(k) == k > 0 /\\ n' = n + k\n====";
    const source = String.raw`---- MODULE Two ----
EXTENDS Naturals
VARIABLES a, b
A == INSTANCE Counter WITH n <- a
B == INSTANCE Counter WITH n <- b
Init == A!Init /\ B!Init
Next == \E k \in 0..2 : (A!Add(k) /\ UNCHANGED b) \/ (B!Add(k) /\ UNCHANGED a)
====`;
    return expectAll(mappingOf(source, 'INIT Init\nNEXT Next', { others: [{ module: 'Counter', source: counter }] }), [
      [[{ action: 'A!Add', args: [2], state: { a: 2, b: 0 } }], 'accepted'],
      [[{ action: 'B!Add', args: [2], state: { a: 2 } }], 'because it has a = 2, and the spec a = 0'],
      [[{ action: 'A!Add', args: [0] }], isTlc ? 'because A!Add is not enabled' : 'because k > 0 is false (Counter.tla:5)'],
    ]);
  });

  test('leaves a search undecided that reaches its bound of hidden steps or of states', costly, async () => {
    const source = String.raw`---- MODULE Clock ----
EXTENDS Naturals
VARIABLE time
Init == time = 0
Tick == time' = time + 1
Read(t) == t = time /\ UNCHANGED time
Next == Tick \/ \E t \in 0..100 : Read(t)
====`;
    const read = (time) => ({ action: 'Read', args: [time] });
    await expectAll(mappingOf(source, 'INIT Init\nNEXT Next', { hidden: ['Tick'] }), [
      [[read(1), read(40)], 'accepted'],
      [[read(70)], `undecided: ${isTlc ? 'TLC found no execution with' : 'no execution has'} up to 64 hidden steps in a row`],
    ]);
    // TLC tries every argument in each state, so with many of them a slow machine reaches the bound of time first.
    const wide = source.replace('Init == time = 0', 'Init == time \\in 1..120000').replace('0..100', '{0}');
    await expectAll(mappingOf(wide, 'INIT Init\nNEXT Next'), [
      [[read(0)], `undecided: ${isTlc ? 'TLC has reached its bound of' : 'the steps fit more than'} 100000 states`],
    ]);
  });

  test('agrees with brute force on random steps with hidden actions and partial states', async () => {
    const source = String.raw`---- MODULE Jugs ----
EXTENDS Naturals
VARIABLES a, b
Init == a \in 0..1 /\ b = 0
Fill(k) == a + k <= 3 /\ a' = a + k /\ UNCHANGED b
Pour == a > 0 /\ b < 3 /\ a' = a - 1 /\ b' = b + 1
Empty == b > 1 /\ b' = 0 /\ UNCHANGED a
Next == Pour \/ Empty \/ \E k \in 1..2 : Fill(k)
====`;
    const pour = ({ a, b }) => (a > 0 && b < 3 ? [{ a: a - 1, b: b + 1 }] : []);
    const after = ({ a, b }, { action, args }) => {
      if (action === 'Empty') return b > 1 ? [{ a, b: 0 }] : [];
      return [1, 2].filter((k) => (args[0] ?? k) === k && a + k <= 3).map((k) => ({ a: a + k, b }));
    };
    const closure = (states) => (states.length === 0 ? [] : [...states, ...closure(states.flatMap(pour))]);
    const fits = (state, logged = {}) => Object.entries(logged).every(([name, value]) => state[name] === value);
    const firstRejected = (steps) => {
      let states = [0, 1].map((a) => ({ a, b: 0 }));
      return steps.findIndex((step) => {
        const next = closure(states).flatMap((state) => after(state, step));
        states = [...new Map(next.filter((state) => fits(state, step.state)).map((state) => [JSON.stringify(state), state])).values()];
        return states.length === 0;
      });
    };
    const random = randomOf(1);
    const step = () => ({
      ...random.pick([{ action: 'Empty', args: [] }, ...[[], [1], [2]].map((args) => ({ action: 'Fill', args }))]),
      ...(random.int(3) === 0 && { state: { [random.pick(['a', 'b'])]: random.int(4) } }),
    });
    const runs = Array.from({ length: 300 }, () => Array.from({ length: 1 + random.int(6) }, step));
    const results = await judged(mappingOf(source, 'INIT Init\nNEXT Next', { hidden: ['Pour'] }), runs, false);
    const expected = runs.map(firstRejected);
    expect(results.map((text) => (text === 'accepted' ? -1 : Number(/it is step (\d+)/.exec(text)?.[1]) - 1))).toEqual(expected);
    expect(new Set(expected).size).toBeGreaterThan(5);
  });
}
