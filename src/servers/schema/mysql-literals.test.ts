import { expect, test } from 'vitest';
import { scriptText } from './script-text.js';

const ZOE = Buffer.from('Zoë').toString('latin1');
const MYSQL_8 = '-- MySQL dump 10.13  Distrib 8.4.2\n/*!50503 SET NAMES utf8mb4 */;\n';
const MARIADB = '-- MariaDB dump 10.19\n/*!40101 SET NAMES utf8mb4 */;\n';
const LATIN_1 = '-- MySQL dump 10.13  Distrib 8.4.2\n/*!50503 SET NAMES latin1 */;\n';

const read = (bytes: string) => scriptText(Buffer.from(bytes, 'latin1'), 'dump.sql', 'mysql');

test.each([
  [MYSQL_8, `(_binary 'ÿ\\0\\n\\r\\Z\\\\\\'\\";#','${ZOE}')`, "(_binary  X'ff000a0d1a5c27223b23','Zoë')"],
  [MYSQL_8, `('_binary ''${ZOE}\\\\',_binary 'ÿ')`, "('_binary ''Zoë\\\\',_binary  X'ff')"],
  [`${MYSQL_8}-- it's\n/* it's */ CREATE TABLE \`it's\` (a blob);\n`, "(_binary 'ÿ')", "(_binary  X'ff')"],
  [MARIADB, `('ÿ','${ZOE}')`, "( _binary X'ff','Zoë')"],
  [LATIN_1, "('Zoë')", "( _latin1 X'5a6feb')"],
])('the bytes of a dump stay exact: %#', (head, row, expected) => {
  expect(read(`${head}INSERT INTO t VALUES ${row};`)).toEqual({ text: `${head}INSERT INTO t VALUES ${expected};`, isGuessed: false });
});

test('text that an editor has saved as Latin-1 is still a guess', () => {
  const text = `${MYSQL_8}INSERT INTO t VALUES ('Zoë');`;
  expect(read(text)).toEqual({ text, isGuessed: true });
});
