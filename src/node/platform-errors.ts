/** Tells the errors of the JavaScript engine and of Node from those that programs and packages make themselves. */
import { isProgrammingError } from '../core/programming-errors.js';
import { loading } from '../sim/guard/gate.js';
import { withRealPaths } from '../sim/hosts/stack-paths.js';
import { authorOfFile, FRAME, PLATFORM } from './call-sites.js';
import { placeOf } from './places/place.js';

const ENGINE_CLASSES: readonly string[] = ['TypeError', 'RangeError', 'SyntaxError', 'URIError'];
/** V8 throws these from an operator or a constructor, so the stack has no frame of a built-in function. */
const OF_OPERATORS = /^(?:Invalid (?:array|string) length|Maximum call stack size exceeded|Division by zero|Invalid regular expression: )/;
const BUILT_IN_FRAME = /\(<anonymous>\)$/;
const NODE_FRAME = /[ (]node:/;
/** A peer, a timeout or an abort has provoked these. */
const PROVOKED_NAMES: readonly string[] = ['AbortError', 'TimeoutError'];
const PROVOKED_CODE =
  /^(?:ECONN|EPIPE|ETIMEDOUT|ENOTFOUND|EAI_|EHOST|ENET|ENODATA|ERR_(?:SOCKET_C|STREAM_PREMATURE|HTTP2_|HTTP_REQUEST_TIMEOUT|TLS_|SSL_))/;

/** The simulator makes some of Node's errors itself. */
function isOfSimulator(frame: string): boolean {
  const [, , address] = FRAME.exec(frame) ?? [];
  return address !== undefined && authorOfFile(address) === PLATFORM;
}

/** See `Environment.isOfPlatform`. */
export function isOfPlatform(error: Error): boolean {
  const { name, message, code, syscall, cause, stack, constructor } = error as NodeJS.ErrnoException;
  // Node wraps an error only to pass it on, as in "fetch failed".
  if (cause !== undefined || PROVOKED_NAMES.includes(name) || PROVOKED_CODE.test(String(code))) return false;
  if (syscall !== undefined || name === 'ReferenceError' || isProgrammingError(error, placeOf)) return true;
  return loading(() => {
    const [frame = ''] = /(?<=^\s+)at .*/m.exec(withRealPaths(String(stack))) ?? [];
    const isOfNode = NODE_FRAME.test(frame);
    if (/^(?:ERR|Z)_/.test(String(code))) return isOfNode || isOfSimulator(frame);
    if (ENGINE_CLASSES.includes(name)) return isOfNode || BUILT_IN_FRAME.test(frame) || OF_OPERATORS.test(message);
    return isOfNode && constructor.name === 'DOMException';
  });
}
