/** The oracle is the program as tsc compiles it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { printed, projectWith } from './fixtures/projects.js';

const ALIASES = [
  ...['number', "'a' | 'b'", '1 | -1', 'true | false', 'bigint', 'symbol', 'string | number', 'string | null', 'Date', 'Service', 'Row'],
  ...['string[]', 'readonly number[]', '[1, 2]', 'Array<Row>', 'string[] | number[]', '() => void', '{ (): void }', 'Tree', 'Tree[]'],
  ...["string & { brand: 'id' }", "Brand<number, 'cents'>", 'Maybe<string>', 'NonNullable<Maybe<string>>', "Exclude<'a' | 'b', 'a'>"],
  ...['(typeof LIST)[number]', '(typeof MORE)[number]', 'keyof typeof CODES', '(typeof CODES)[keyof typeof CODES]', 'Values<typeof CODES>'],
  ...['Color', 'Color.Red', 'Flag', 'keyof typeof Flag', '`x${Color}`', "Row['id']", "Row['note']", 'keyof Row', "Service['name']"],
  ...['Record<string, string>', 'Partial<Row>', 'Space.Id', 'Promise<string>'],
];
const ANNOTATIONS = [
  ...ALIASES.map((_, at) => `all.T${at}`),
  ...[
    'Local',
    'Local | null',
    'Local | 5',
    'Renamed',
    'Usual',
    'Ambient',
    'Color',
    'Color.Red',
    'Service',
    'all.Maybe<string>',
    'Hidden',
    'Local[]',
  ],
];
const REFLECT =
  '(Reflect as any).metadata = (_: string, type: any) => (_: any, key: any) => console.log(key, [type].flat().map((one) => one?.name).join());';
const tsconfig = (more: object) =>
  JSON.stringify({
    compilerOptions: {
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      module: 'commonjs',
      target: 'es2022',
      outDir: 'out',
      ...more,
    },
  });

test.each([true, false])('aliases have the metadata that tsc gives them, with strict %s', { tags: 'slow' }, async (strict) => {
  const files = {
    'main.ts': `import type * as all from './barrel'; import { type Color, Renamed, Service } from './barrel'; import Usual from './types';
      import { Ambient } from './ambient'; ${REFLECT}
      const seen = (..._all: unknown[]) => undefined; // ä😀
      type Local = number; type Hidden = string;
      @seen class Note<Hidden> {
        ${ANNOTATIONS.map((type, at) => `@seen ${JSON.stringify(`${at} ${ALIASES[at] ?? type}`)}!: ${type};`).join('\n')}
        constructor(readonly a: Local, b: Service) {}
        find(@seen id: Local, other: Renamed = 'a'): Local { return 1; }
      }`,
    'barrel.ts': "export * from './cycle'; export * from './types'; export type { T1 as Renamed } from './types';",
    'cycle.ts': "export * from './barrel';",
    'ambient.d.ts': 'export type Ambient = boolean;',
    'types.ts': `export enum Color { Red = 'red' } enum Flag { A, B = 1 << 2 } export class Service { name!: string }
      interface Row { id: number; note?: string } namespace Space { type Inner = string; export type Id = Inner }
      const LIST = ['a', 'b'] as const, MORE = [...LIST, Color.Red] as const, CODES = { a: 1, b: 2 } as const;
      type Brand<T, Name> = T & { brand: Name }; export type Maybe<T> = T | undefined; type Values<T> = T[keyof T]; type Tree = string | Tree[];
      ${ALIASES.map((type, at) => `export type T${at} = ${type};`).join('\n')}
      export default T0;`,
    'tsconfig.json': tsconfig({ strict }),
  };
  const root = projectWith(files);
  expect(spawnSync(resolve('node_modules/.bin/tsc'), ['-p', root], { encoding: 'utf8' }).stdout).toBe('');
  const expected = execFileSync(process.execPath, [join(root, 'out/main.js')], { encoding: 'utf8' });
  expect(await printed(files)).toEqual(expected.trimEnd().split('\n'));
});

test('a UUID is a string, a circular alias is an object, and positions stay', async () => {
  const main = `import { UUID } from 'crypto'; ${REFLECT} const d = () => {}; type A = B; type B = A;
class C { @d a: UUID; @d b: A } console.log(/main.ts:[\\d:]+/.exec(new Error().stack)[0]);`;
  expect(await printed({ 'main.ts': main, 'tsconfig.json': tsconfig({}) })).toEqual(['a String', 'b Object', 'main.ts:2:67']);
});
