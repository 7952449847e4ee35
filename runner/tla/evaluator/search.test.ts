/** The parts of TLA+ that no generated spec has. The full suite also gives each model to TLC. */
import { describe, expect, test } from 'vitest';
import { tlc } from '../../fixtures/installed-tlc.js';
import { SYNTAX, SYNTAX_MODEL } from '../../fixtures/tla-syntax.js';
import { DEFAULT_BOUNDS } from '../model-checkers/model-checker.js';
import { checkModel } from './search.js';

const CELL = String.raw`---- MODULE Cell ----
EXTENDS Naturals
CONSTANT Next(_)
VARIABLE n
Limit == 2
Names == {"inner", "outer"}
Step == n < Limit /\ n' = Next(n)
Fair == WF_n(Step)
====`;

const modelOf = (body, config) => ({
  module: 'M',
  source: `---- MODULE M ----\nEXTENDS Integers, Sequences, FiniteSets, TLC\n${body}\n====\n`,
  configName: 'M.cfg',
  config: `${config}\nCHECK_DEADLOCK FALSE\n`,
  others: [{ module: 'Cell', source: CELL }],
});

const checked = (model, options = {}) => checkModel(model, { bounds: DEFAULT_BOUNDS, traceless: false, ...options });
const summaryOf = ({ verdict, distinctStates }) => (verdict === 'holds' ? `holds ${distinctStates}` : verdict);

const STEPS = 'INIT Init NEXT Next';
const LIVE = 'SPECIFICATION Spec PROPERTY Live';

/** `Finish` is possible only in every second state. */
const flickering = (fairness) => String.raw`VARIABLES on, done
vars == <<on, done>>
Flip == on' = ~on /\ UNCHANGED done
Finish == on /\ done' = TRUE /\ UNCHANGED on
Next == Flip \/ Finish
Spec == on = FALSE /\ done = FALSE /\ [][Next]_vars /\ ${fairness}
Live == <>done`;

/** The cell sees only the sum, and TLC must not ask which of its parts would change. */
const refining = (fairness) => String.raw`VARIABLES a, b
Sum == INSTANCE Cell WITH n <- a + b, Next <- LAMBDA k : k + 1
Next == a + b < 2 /\ \/ a' = a + 1 /\ b' = b
                     \/ b' = b + 1 /\ a' = a
Spec == a = 0 /\ b = 0 /\ [][Next]_<<a, b>> /\ ${fairness}
Live == Sum!Fair`;

const PAIRS = String.raw`CONSTANT Nodes
VARIABLES owner, count
Init == owner = [n \in Nodes |-> {}] /\ count = 0
Next == \E m, n \in Nodes : owner' = [owner EXCEPT ![m] = {n}] /\ count' = 1 - count
Same == Permutations(Nodes)
Owners == owner`;

const MODELS = [
  [
    'new operators, labels, other radixes and three factors',
    String.raw`a ++ b == 10 * a + b
s ^+ == s \o s
Fold(_ ** _, s) == LET RECURSIVE From(_)
                       From(i) == IF i = Len(s) THEN s[i] ELSE s[i] ** From(i + 1)
                   IN From(1)
2PC == first:: {<<CHOOSE k \in {1} : TRUE, 2, 3>>} = {1} \X {2} \X {3}
ASSUME 2PC /\ 1 ++ 2 = 12 /\ Len(<<1>>^+) = 2 /\ Fold(+, <<\b11, \o10, \hF>>) = 26`,
    '',
    'holds 0',
  ],
  [
    'proofs, which are skipped',
    String.raw`VARIABLE x
Init == x = 0
THEOREM Zero == Init => x < 1
<1> DEFINE Small == x < 1
<1>1. ASSUME NEW k \in Nat PROVE k >= 0
  <2> QED OBVIOUS
<1> QED BY <1>1 DEF Init
Add(k) == x' = (x + k) % 3
LEMMA ASSUME NEW k PROVE Add(k) => TRUE
  BY DEF Add
Next == Add(1)`,
    STEPS,
    'holds 3',
  ],
  [
    'an instance with a parameter',
    String.raw`VARIABLE x
By(k) == INSTANCE Cell WITH n <- x, Next <- LAMBDA m : m + k
Init == x = 0
Next == \E k \in {1, 5} : By(k)!Step`,
    STEPS,
    'holds 5',
  ],
  ...[
    ['Limit <- Three', 'holds 3'],
    ['Limit <- [Cell] Three', 'holds 4'],
  ].map(([replacement, result]) => [
    `a definition of an instance with ${replacement}`,
    'VARIABLE n\nNext(k) == k + 1\nINSTANCE Cell\nThree == 3\nInit == n = 0',
    `INIT Init NEXT Step CONSTANT ${replacement}`,
    result,
  ]),
  [
    'a replacement that builds on the definition in an instance',
    'Plain == INSTANCE Sequences\nLonger(s) == Plain!Append(s, 0)\nASSUME Len(Longer(<<>>)) = 1 /\\ Head(<<7>>) = 8\nOneMore(s) == s[1] + 1',
    'CONSTANT Head <- OneMore',
    'holds 0',
  ],
  [
    'the order of strings: configuration, names, used modules, own module',
    String.raw`CONSTANT Given
C == INSTANCE Cell WITH n <- 0, Next <- LAMBDA k : k
First(all) == CHOOSE one \in all : TRUE
ASSUME First({"outer", "last", "inner"}) = "inner" /\ First({"inner", "all"}) = "all" /\ First({"all", "given"}) = "given"`,
    'CONSTANT Given = "given"',
    'holds 0',
  ],
  [
    'an argument that is read before and after a step',
    "VARIABLE x\nGrows(e) == e' > e\nInit == x = 0\nNext == x' \\in 0..2 /\\ LET twice == 2 * x IN twice >= 0 /\\ Grows(twice)",
    STEPS,
    'holds 3',
  ],
  ['no reduction', PAIRS, `${STEPS} CONSTANT Nodes = {a, b, c}`, 'holds 127'],
  ['a symmetry', PAIRS, `${STEPS} CONSTANT Nodes = {a, b, c} SYMMETRY Same`, 'holds 31'],
  ['a view', PAIRS, `${STEPS} CONSTANT Nodes = {a, b, c} VIEW Owners`, 'holds 64'],
  ['a symmetry and a view', PAIRS, `${STEPS} CONSTANT Nodes = {a, b, c} SYMMETRY Same VIEW Owners`, 'holds 16'],
  ['weak fairness of an action that is often disabled', flickering('WF_vars(Flip) /\\ WF_vars(Finish)'), LIVE, 'liveness'],
  ['strong fairness of it', flickering('WF_vars(Flip) /\\ SF_vars(Finish)'), LIVE, 'holds 4'],
  ['strong fairness of an action that may stay disabled', flickering('SF_vars(Finish)'), LIVE, 'liveness'],
  ['the fairness of an instance that is implemented', refining('WF_<<a, b>>(Next)'), LIVE, 'holds 6'],
  ['the fairness of an instance that is not', refining('TRUE'), LIVE, 'liveness'],
];

describe.each(MODELS)('%s', (_, body, config, result) => {
  test('in the evaluator', () => expect(summaryOf(checked(modelOf(body, config)))).toBe(result));

  test.skipIf(tlc === undefined)('in TLC', { tags: 'full' }, async () =>
    expect(summaryOf(await tlc.check(modelOf(body, config), { traceless: true }))).toBe(result),
  );
});

describe('layout and precedence give each expression its value', () => {
  const stopped = (source) => ({
    ...SYNTAX_MODEL,
    source: source.replace('====', 'Never == values = <<>>\n===='),
    config: `${SYNTAX_MODEL.config}INVARIANT Never\n`,
  });
  const expectValues = ({ trace }) => expect(SYNTAX.map(([text], at) => [text, trace[0].state.values[at]])).toEqual(SYNTAX);

  test.each(['\n', '\r\n'])('with the line end %j', (end) => expectValues(checked(stopped(SYNTAX_MODEL.source.replaceAll('\n', end)))));

  test.skipIf(tlc === undefined)('in TLC', { tags: 'full' }, async () => expectValues(await tlc.check(stopped(SYNTAX_MODEL.source))));
});

test('a counterexample of a temporal property has its name, and the actions of its cycle', () => {
  const { invariant, trace, loop } = checked(modelOf(flickering('WF_vars(Flip) /\\ WF_vars(Finish)'), LIVE));
  expect(invariant).toBe('Live');
  expect(trace.map(({ action, state }) => [action?.label, state.on])).toEqual([
    [undefined, false],
    ['Flip', true],
  ]);
  expect(loop).toMatchObject({ to: 0, action: { label: 'Flip' } });
  expect(checked(modelOf(flickering('TRUE'), LIVE))).toMatchObject({ depth: 1, loop: { to: 0, action: null } });
});

test('a step of a PlusCal process is named after its label', () => {
  const body = String.raw`VARIABLE pc
Init == pc = [p \in 1..2 |-> "try"]
try(self) == pc[self] = "try" /\ pc' = [pc EXCEPT ![self] = "cs"]
cs(self) == pc[self] = "cs" /\ pc' = [pc EXCEPT ![self] = "try"]
enter(self) == try(self)
proc(self) == enter(self) \/ cs(self)
Next == \E self \in 1..2 : proc(self)
Alone == pc # <<"cs", "cs">>`;
  expect(checked(modelOf(body, `${STEPS} INVARIANT Alone`)).trace.map(({ action }) => action?.label)).toEqual([
    undefined,
    'try(1)',
    'try(2)',
  ]);
});

test('an action property under \\A is violated by a step, and not by a cycle', () => {
  const rising = (next) => `VARIABLE x\nInit == x = <<0, 0>>\nNext == x' = ${next}\nRises == \\A n \\in 1..2 : [][x'[n] >= x[n]]_x`;
  expect(checked(modelOf(rising('<<1, 1>>'), `${STEPS} PROPERTY Rises`)).verdict).toBe('holds');
  const falling = checked(modelOf(rising('<<1, 1 - x[2]>>'), `${STEPS} PROPERTY Rises`));
  expect(falling).toMatchObject({ verdict: 'violated', invariant: 'Rises', depth: 3 });
});

test('a configuration without a behaviour is an error if the module has variables', () => {
  expect(() => checked(modelOf("VARIABLE x\nInit == x = 0\nNext == x' = x", ''))).toThrow('either SPECIFICATION, or INIT and NEXT');
});

test('PlusCal that is not translated gets its remedy', () => {
  expect(() => checked(modelOf('(* --algorithm A begin skip end algorithm *)', 'SPECIFICATION Spec'))).toThrow('translate its PlusCal');
});

test('BagOfAll, which TLC 2.15 cannot evaluate, adds up the copies', () => {
  const assuming = (count) => modelOf(`INSTANCE Bags\nASSUME BagOfAll(LAMBDA k : k % 2, SetToBag(1..3)) = (0 :> 1 @@ 1 :> ${count})`, '');
  expect(checked(assuming(2)).verdict).toBe('holds');
  expect(() => checked(assuming(1))).toThrow('is false');
});

test('a long search reports its progress', () => {
  const reports = [];
  checked(modelOf("VARIABLE x\nInit == x = 0\nNext == x < 9000 /\\ x' = x + 1", STEPS), {
    onProgress: (progress) => reports.push(progress),
  });
  expect(reports).toEqual([
    { states: 4_096, depth: 4_096, waiting: 1 },
    { states: 8_192, depth: 8_192, waiting: 1 },
  ]);
});
