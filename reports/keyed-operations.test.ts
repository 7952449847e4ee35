import { expect, test } from 'vitest';
import { plainFinding, plainOperations } from './keyed-operations.js';

test.each([
  ['ann: read ["x",null] = ["x",11]', 'ann: read x -> 11'],
  ['read ["y",null] = ["y",null] is impossible after ben: write ["y",20]', 'read y -> null is impossible after ben: write y 20'],
  ['cas ["x",[1,2]] = ["x",false], write ["x",3] without a response', 'cas x [1,2] -> false, write x 3 without a response'],
  ['read ["x",5] = ["x",6], write ["x",1] = ["x",false], write ["x",2] = ["x",2]', 'read x 5 -> 6, write x 1 -> false, write x 2'],
  ['read ["x",null] at edge: ok, ["x",11]', 'read x -> 11 at edge: ok'],
  ['read ["x",null] at edge: unknown, status 502', 'read x at edge: unknown, status 502'],
])('%s is printed as %s', (recorded, printed) => {
  expect(plainOperations(recorded)).toBe(printed);
});

test.each([
  ['linearizability', 'ann: read = ["x",1] is impossible after ben: write ["x",2]'],
  ['assert', 'read ["x",null] has failed'],
])('the finding of %s keeps its text: %s', (check, seen) => {
  expect(plainFinding(check, seen)).toBe(seen);
});
