import { expect, test } from 'vitest';
import { findingText, summaryText } from './races-text.js';
import { upgradedStep } from '../../stored/shard.js';

test('the steps of a finding have the SET of Redis, and not that of SQL', () => {
  const texts = ['BEGIN', 'SET search_path TO public', 'set statement_timeout=5', 'set local role x', 'set likes 1 -> OK'];
  const steps = texts.map((text) => upgradedStep({ request: 'like', text }));
  const finding = { level: 'error', kind: 'lost update', requests: ['like'], how: '', steps, outcomes: [], remedy: '', reproduce: '' };
  const shown = findingText(finding as never, false);
  expect(texts.filter((text) => shown.includes(text))).toEqual(['set likes 1 -> OK']);
});

test('of many steps, the check and the write of each request stay, even among other writes', () => {
  const others = Array.from({ length: 8 }, (_, nth) => `insert into part${nth} values (1)`);
  const reads = ['select 1 from users', 'select 2 from users', 'select from prices'];
  const steps = [
    ...reads.map((text) => upgradedStep({ request: 'a', text })),
    ...[...reads, 'insert into users values (1)', ...others].map((text) => upgradedStep({ request: 'b', text })),
    ...['insert into users values (1)', ...others].map((text) => upgradedStep({ request: 'a', text })),
  ];
  const facts = [...others.map((_, nth) => `2 times part${nth}: n=1`), '2 times users: n=1'];
  const outcomes = [{ label: 'at the same time', statuses: [], facts }];
  const shown = findingText({ level: 'error', kind: '', requests: [], how: '', steps, outcomes, remedy: '' } as never, false);
  expect(shown.match(/[ab] {2}.*(?:users|prices).*/g)).toEqual([
    'a  select 2 from users',
    'b  select 2 from users',
    'b  insert into users values (1)',
    'a  insert into users values (1)',
  ]);
});

test('a long write keeps its condition, and the column whose value is wrong', () => {
  const assignments = Array.from({ length: 30 }, (_, nth) => `"field${nth}" = data -> 'a'`).join(', ');
  const steps = [
    upgradedStep({
      request: 'a',
      text: `update "posts" set ${assignments}, "title" = 'Old' where "posts"."id" = 7 returning * -> UPDATE 1 (7, Old)`,
    }),
  ];
  const outcomes = ['New', 'Old'].map((title) => ({
    label: title,
    statuses: [],
    facts: [`posts: title="${title}" field29="a b=c"`, `tags: field29=${title}`],
  }));
  const shown = findingText({ level: 'error', kind: '', requests: [], how: '', steps, outcomes, remedy: '' } as never, false);
  expect(shown.replace(/\n {5,}/g, ' ')).toMatch(/update posts set field0 .* title = 'Old', \.\.\. where id = 7 -> UPDATE 1\n/);
  expect(shown).not.toContain('field29 =');
});

test('of many steps on one table, the write after the other request stays, with its check', () => {
  const draft = [
    'insert into posts values (0)',
    ...Array.from({ length: 8 }, (_, nth) => `select ${nth} from posts`),
    'select slug from posts',
  ];
  const of = (request: string, texts: readonly string[]) => texts.map((text) => upgradedStep({ request, text }));
  const steps = [...of('a', draft), ...of('b', [...draft, 'insert into posts values (1)']), ...of('a', ['insert into posts values (1)'])];
  const outcomes = [{ label: 'at the same time', statuses: [], facts: ['2 times posts: slug=1'] }];
  const shown = findingText({ level: 'error', kind: '', requests: [], how: '', steps, outcomes, remedy: '' } as never, false);
  expect(shown.match(/[ab](?= {2}.*(?:slug from|\(1\)))/g)).toEqual(['a', 'b', 'b', 'a']);
});

test('the last write of a file stays, and not that of its lock', () => {
  const locked = ['reads app/a.json', 'writes to app/a.json', 'removes app/a.json.lock'];
  const texts = [
    ...Array.from({ length: 6 }, () => locked).flat(),
    'truncates app/a.json',
    ...locked.filter((text) => !text.startsWith('writes')),
  ];
  const steps = texts.map((text) => upgradedStep({ request: 'a', text }));
  const outcomes = [{ label: 'at the same time', statuses: [], facts: ['file /app/a.json: content=1'] }];
  const shown = findingText({ level: 'error', kind: '', requests: [], how: '', steps, outcomes, remedy: '' } as never, false);
  expect(shown).toContain('truncates');
  expect(shown).not.toContain('.lock');
});

test('a finding and a summary fit 120 columns, lose no text, and have a line for each of many routes', () => {
  const name = 'POST /v1/projects/:projectId/forms/:id/draft/attachments/:name';
  const fact = `forms: xml="${'x'.repeat(200)}"`;
  const steps = [
    upgradedStep({ request: name, text: `update forms set ${'a = 1, '.repeat(14)}b = 2`, source: 'lib/model/query/forms.js:100' }),
  ];
  const outcomes = [{ label: `${name}, then ${name.slice(0, 20)}`, statuses: ['200', '200'], facts: [fact] }];
  const finding = {
    id: 'race/7',
    level: 'error',
    kind: 'race',
    requests: ['7'],
    how: 'word '.repeat(60),
    steps,
    outcomes,
    remedy: '',
    alsoWith: [],
  };
  const participants = Array.from({ length: 40 }, (_, nth) => ({ name: String(nth), trials: { killed: nth, 'against a request': nth } }));
  const tried = { requests: 40, pairs: 1, interleavings: 1, crashPoints: 0, kinds: {}, runs: 1, warmRuns: 0 };
  const lists = { notTried: ['route '.repeat(50)], notCompared: [], excuses: [], notes: [], caveats: [] };
  const summary = summaryText({ findings: [finding], tried, participants, ...lists, acceptedFile: 'a'.repeat(70), wallMs: 0 } as never);
  const text = findingText(finding as never, false);
  expect((text + summary).split('\n').filter((line) => line.length > 120)).toEqual([]);
  expect(text.replace(/\s/g, '')).toContain(fact.replace(' ', ''));
  expect(text).toContain('(lib/model/query/forms.js:100)');
  expect(summary.match(/\b(?:0|7|39): .*/g)).toEqual(['0: no trial', '7: 14 trials, 1 error', '39: 78 trials']);
});
