/** TypeScript that runs after its own build runs from its source. */
import { expect, test } from 'vitest';
import { printed } from './fixtures/projects.js';

test('two entities refer to each other, including through an index', async () => {
  const entity = (name: string, other: string) => `import { ${other} } from './index';
    const mark = (..._: any[]) => {};
    @mark export class ${name} { @mark other: ${other}; static other = () => ${other}; }`;
  const files = {
    'main.ts': "import { Author } from './index'; console.log(Author.other().other().name);",
    'index.ts': "export { Author } from './author'; export { Post } from './post';",
    'author.ts': entity('Author', 'Post'),
    'post.ts': entity('Post', 'Author'),
    'tsconfig.json': '{ "compilerOptions": { "module": "commonjs", "experimentalDecorators": true, "emitDecoratorMetadata": true } }',
  };
  expect(await printed(files)).toEqual(['Author']);
});

test.each([
  ['main.mts', 'found true'],
  ['main.mjs', 'absent false'],
])('a framework looks for a built file and for ts-node, under %s', async (entry, line) => {
  const files = {
    [entry]: "import 'framework/index.mjs';",
    'settings.ts': "export const value: string = 'found';",
    'node_modules/framework/index.mjs': `const { value = 'absent' } = await import(process.cwd() + '/settings.js').catch(() => ({}));
      console.log(value, Symbol.for('ts-node.register.instance') in process);`,
  };
  expect(await printed(files)).toEqual([line]);
});
