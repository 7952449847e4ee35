/** Files and directories with generated names. */
import { optionsOf, encoded, pathOf } from './arguments.js';
import type { ContentFunctions, Context } from './contents.js';
import type { Forms } from './forms.js';
import { codeOf, type NameFunctions } from './names.js';
import type { Steps } from './steps.js';

interface TemporaryFile {
  readonly path: string | Buffer;
  readonly fd: number;
}

interface Parts {
  readonly context: Context;
  readonly contents: ContentFunctions;
  readonly names: NameFunctions;
  readonly forms: Forms;
  readonly handleOf: (fd: number) => object;
}

const WHOLE_TREE = { recursive: true, force: true } as const;

/** Returns the members of `fs` and of `fs/promises`. */
export function temporaryFunctions({ context, contents, names, forms, handleOf }: Parts): {
  readonly fs: object;
  readonly promises: object;
} {
  function* mkstemp(prefix: unknown, options?: unknown): Steps<TemporaryFile> {
    const start = pathOf(prefix, 'prefix');
    const { encoding } = optionsOf(options);
    for (;;) {
      const path = start + context.calls.temporaryLetters();
      try {
        const fd = yield* contents.open(path, 'wx+', 0o600);
        return { path: encoded(path, Buffer.isBuffer(prefix) ? 'buffer' : encoding), fd };
      } catch (error) {
        if (codeOf(error) !== 'EEXIST') throw error;
      }
    }
  }

  const makeNow = forms.immediate(names.mkdtemp);
  const removeNow = forms.immediate(names.rm);
  const makeLater = forms.withPromise(names.mkdtemp);
  const removeLater = forms.withPromise(names.rm);
  const openLater = forms.withPromise(mkstemp);
  /** The program may change its working directory before it removes the directory. */
  const absolute = (path: unknown): string => context.absolute(pathOf(path));

  return {
    fs: {
      mkstemp: forms.withCallback(mkstemp),
      mkstempSync: forms.immediate(mkstemp),
      mkdtempDisposableSync(prefix: unknown, options?: unknown): object {
        const path = makeNow(prefix, options);
        const directory = absolute(path);
        const remove = (): void => void removeNow(directory, WHOLE_TREE);
        return { path, remove, [Symbol.dispose]: remove };
      },
    },
    promises: {
      async mkstemp(prefix: unknown, options?: unknown): Promise<object> {
        const { path, fd } = (await openLater(prefix, options)) as TemporaryFile;
        return { path, handle: handleOf(fd) };
      },
      async mkdtempDisposable(prefix: unknown, options?: unknown): Promise<object> {
        const path = await makeLater(prefix, options);
        const directory = absolute(path);
        const remove = async (): Promise<void> => void (await removeLater(directory, WHOLE_TREE));
        return { path, remove, [Symbol.asyncDispose]: remove };
      },
    },
  };
}
