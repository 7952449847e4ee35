import { expect, test } from 'vitest';
import { cutSql } from './cut-sql.js';

test.each([
  ['select a from t where id = 1', 'select a from t where id = 1'],
  ['update t set a = 1, b = 2, c = 3, d = 4, e = 5 WHERE id = 1', 'update t set a = 1, b = ... WHERE id = 1'],
  ['select a from t join u using (id) where a = 1 and b = 2 and c = 3', 'select a from t j... where a = 1 and ...'],
  ['delete from t where a = 1 and b = 2 and c = 3', 'delete from t where a = 1 and b = 2 a...'],
  ["insert into t (a, b, c) values ('secret where it is')", "insert into t (a, b, c) values ('secr..."],
])('%s', (line, shown) => expect(cutSql(line, 40)).toBe(shown));
