import { expect, test } from 'vitest';
import { writtenTables } from './sql.js';
import { quotedIn, tokenFrom } from './sql-tokens.js';

function tokensOf(sql) {
  const tokens = [];
  for (let token = tokenFrom(sql, 0); token !== undefined; token = tokenFrom(sql, token.end)) tokens.push(token);
  return tokens;
}

test.each([
  ["'it''s' 'a\\' b", "string 'it''s'|string 'a\\'|word b"],
  ["E'it\\'s' date'a\\'", "string E'it\\'s'|word date|string 'a\\'"],
  ["$$it's$$ $ä1$ $$ $ä1$", "string $$it's$$|string $ä1$ $$ $ä1$"],
  ['a$b$ = $1', 'word a$b$|symbol =|word $1'],
  ['"a""\'--" -- it\'s\r1', 'name "a""\'--"|comment -- it\'s|word 1'],
  ["/* a /* ' */ b */ '/*'", "comment /* a /* ' */ b */|string '/*'"],
  ["a = 'cut", "word a|symbol =|symbol '|word cut"],
  ['$a$ cut; /*', 'string $a$ cut; /*'],
])('%j', (sql, expected) => {
  const tokens = tokensOf(sql);
  expect(tokens.map(({ kind, text }) => `${kind} ${text}`).join('|')).toBe(expected);
  expect(quotedIn(sql)).toEqual(tokens.filter(({ kind }) => kind !== 'word' && kind !== 'symbol'));
});

test('a string may be longer than the stack is deep', () => expect(quotedIn(`E'${"a\\'b''".repeat(1_000_000)}'`)).toHaveLength(1));

test.each([
  ["select $$it's$$; update t set s = 'a'", ['t']],
  ["select \"it's\" from a; delete from t where s = 'a'", ['t']],
  ['insert into t values ($$delete from u$$)', ['t']],
  ["begin; do $a$ begin update t set s = 'update u '; end $a$", ['t']],
])('%j writes %j', (sql, tables) => expect(writtenTables(sql)).toEqual(tables));
