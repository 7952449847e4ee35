/** The default locale of a process. Like Node on Linux, it takes the first of these variables that is set at its start. */
import type { RunningProcess } from '../../core/environment.js';
import type { Env } from './own-env.js';

const VARIABLES = ['LC_ALL', 'LC_MESSAGES', 'LANG'];
const NEUTRAL = ['', 'C', 'POSIX'];

/** For a locale without data, `Intl` would fall back to that of the real machine. */
function supported(tag: string): string | undefined {
  try {
    // oxlint-disable-next-line no-restricted-globals -- the call names its locale
    return Intl.NumberFormat.supportedLocalesOf(tag)[0];
  } catch {
    return undefined;
  }
}

/** Undefined for the default. */
export function localeIn(env: Env, running: RunningProcess): string | undefined {
  const variable = VARIABLES.find((one) => env[one] !== undefined);
  if (variable === undefined) return undefined;
  const value = env[variable] ?? '';
  const name = value.replace(/[.@].*/, '');
  if (NEUTRAL.includes(name)) return undefined;
  const locale = supported(name.replaceAll('_', '-'));
  if (locale === undefined) {
    running.caveat({
      id: `locale/${value}`,
      text: `${variable} of ${running.platform.node} is '${value}', which is no known locale, so the program ran with en-US. Use a name such as de_DE.UTF-8.`,
    });
  }
  return locale;
}
