import { expect, test } from 'vitest';
import { ModelCheckError } from './model-check-error.js';
import { parseConfig } from './tla-config.js';

test('reads the sections and the tags in comments', () => {
  const text = [
    '\\* expects: NoSplitBrain',
    'SPECIFICATION Spec \\* the whole',
    'CONSTANTS',
    '    Nodes = {"n1", "n2"}',
    '    Bug = "None"',
    '(* INVARIANT Other',
    '*)',
    'INVARIANTS TypeOK',
    '    NoSplitBrain',
    'INVARIANT Third',
    'CHECK_DEADLOCK FALSE',
  ].join('\n');
  expect(parseConfig(text, 'A.cfg')).toEqual({
    specification: 'Spec',
    constants: ['Nodes = {"n1", "n2"}', 'Bug = "None"'],
    invariants: ['TypeOK', 'NoSplitBrain', 'Third'],
    properties: [],
    checkDeadlock: false,
    constraints: [],
    actionConstraints: [],
    postconditions: [],
    searchOptions: [],
    expects: 'NoSplitBrain',
  });
});

test('checks deadlocks by default, and reads properties and the engine', () => {
  const parsed = parseConfig('\\* engine: tlc\nINIT Init\nNEXT Next\nPROPERTIES\n  A B\n', 'A.cfg');
  expect(parsed).toMatchObject({ init: 'Init', next: 'Next', properties: ['A', 'B'], checkDeadlock: true, engine: 'tlc' });
  expect(parsed.expects).toBeUndefined();
});

test('keeps constraints, symmetry and the like as they are written', () => {
  const lines = ['CONSTRAINT Small', 'SYMMETRY Perms', 'ACTION_CONSTRAINT A', 'VIEW v'];
  expect(parseConfig(['SPECIFICATION Spec', ...lines, ''].join('\n'), 'A.cfg').searchOptions).toEqual(lines);
});

test('rejects a text without a keyword at its beginning', () => {
  expect(() => parseConfig('Spec\n', 'A.cfg')).toThrow(
    new ModelCheckError('config', "A.cfg begins with 'Spec'; it must begin with a keyword such as SPECIFICATION"),
  );
});

test('finds sections that share a line', () => {
  expect(parseConfig('SPECIFICATION Spec CONSTANT A = "NEXT" PROPERTY Done', 'M.cfg')).toMatchObject({
    specification: 'Spec',
    constants: ['A = "NEXT"'],
    properties: ['Done'],
  });
});
