import { expect, test } from 'vitest';
import { statementOf } from './postgres-statements.js';

test.each([
  ['/* a; b */ BEGIN ISOLATION LEVEL SERIALIZABLE;', 'preparation'],
  ["savepoint a; select set_config('app.tenant', 'x; y', true)", 'preparation'],
  ['set transaction isolation level serializable; delete from a', 'first'],
  ['begin; update a set isolation = 1', 'ordinary'],
])('%s is %s', (sql, statement) => expect(statementOf(sql)).toBe(statement));
