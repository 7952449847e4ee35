import { expect, test } from 'vitest';
import { mappings } from '../../../specs/index.js';
import { definitionsOf } from './definitions.js';
import { followerOf } from './followers.js';
import { formOf, oneLineOf } from './formula.js';
import { sentenceOf, withoutBugs } from './sentences.js';

function conjunctsOf(tokens) {
  const form = formOf(tokens);
  if (form.kind === 'binder') return conjunctsOf(form.body);
  return form.kind === 'and' ? form.parts.flatMap(conjunctsOf) : form.kind === 'if' ? form.branches.flatMap(conjunctsOf) : [tokens];
}

test('a sentence comes from the comment behind or above a conjunct, or from the definition that it names', () => {
  const source = String.raw`---- MODULE Door ----
(* Nobody is in the way. *)
Clear == TRUE
Oiled == TRUE
\* This describes the action.
Open == /\ a \* else: the door was opened twice
        /\ b (* It is unlocked. Or broken. *)
        \* The key fits
        \* the lock.
        /\ c
        /\ Clear
        /\ Oiled
        /\ d
====`;
  const definitions = definitionsOf({ module: 'Door', source });
  const open = definitions.byName.get('Open');
  expect(conjunctsOf(open.body).map((conjunct) => sentenceOf(conjunct, open, definitions))).toEqual([
    'the door was opened twice',
    'the condition "It is unlocked" does not hold',
    'the condition "The key fits the lock" does not hold',
    'the condition "Nobody is in the way" does not hold',
    'the condition Oiled does not hold',
    'the step "This describes the action" is not possible here',
  ]);
});

test.for(mappings)('no guard of $module shows a known bug, and with real values each has a sentence', (mapping) => {
  const { spec } = followerOf(mapping);
  const called = new Set(spec.byName.get('Next').body.map(({ text }) => text));
  const actions = [...spec.byName.values()].filter(
    ({ name }) => called.has(name) && /'|UNCHANGED|Grant|Remove/.test(oneLineOf(spec.byName.get(name).body)),
  );
  const guards = actions.flatMap((action) =>
    conjunctsOf(action.body)
      .filter((conjunct) => !/^(?:\w+' |UNCHANGED|Grant\(|Remove\()/.test(oneLineOf(conjunct)))
      .map((conjunct) => ({ action, text: withoutBugs(conjunct), sentence: sentenceOf(conjunct, action, spec) ?? '' })),
  );
  expect(guards.length).toBeGreaterThan(5);
  expect(guards.filter(({ text }) => text === '' || text.includes('Bug')).map(({ text }) => text)).toEqual([]);
  if (mapping.withValues === undefined) return;
  const isUnclear = ({ action, sentence }) =>
    /^$|^the (?:condition|step) /.test(sentence) ||
    [...sentence.matchAll(/\{(\w+)\}/g)].some(([, name]) => !action.parameters.some(([one]) => one.text === name));
  expect(guards.filter(isUnclear).map(({ action, text }) => `${action.name}: ${text}`)).toEqual([]);
});
