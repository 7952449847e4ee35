import { expect, test } from 'vitest';
import { findingText } from './races-text.js';

test('the steps of a finding have the SET of Redis, and not that of SQL', () => {
  const texts = ['BEGIN', 'SET search_path TO public', 'set statement_timeout=5', 'set local role x', 'set likes 1 -> OK'];
  const steps = texts.map((text) => ({ request: 'like', text }));
  const finding = { level: 'error', kind: 'lost update', requests: ['like'], how: '', steps, outcomes: [], remedy: '', reproduce: '' };
  const shown = findingText(finding as never, false);
  expect(texts.filter((text) => shown.includes(text))).toEqual(['set likes 1 -> OK']);
});
