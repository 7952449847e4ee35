/** Messages about requests that fail, or do nothing, when they are sent alone. */
import type { Caveat } from '../../../src/core/run.js';
import type { Survey } from '../../../src/races/observation.js';
import { type Alone, withOutput } from './studying.js';

const BODY_LENGTH_MAX = 300;

function responseText({ request, result: { status, body } }: Pick<Alone, 'request' | 'result'>): string {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const gets = status === 0 ? 'gets no response:' : `gets ${status}`;
  const subject = request.name.startsWith(`${request.method} /`) ? request.name : `${request.name} (${request.route})`;
  return `${subject} ${gets} ${text.replace(/\s+/g, ' ').slice(0, BODY_LENGTH_MAX)}`.trimEnd();
}

/** A redirect to a login page, or GraphQL's errors, have the status of a success. */
export const withoutEffect = ({ request, result }: Pick<Alone, 'request' | 'result'>): Caveat => ({
  id: `races/no-effect/${request.name}`,
  text: `${responseText({ request, result })}, but changes nothing that is compared. Check that it reaches its handler. If its state is in memory, add a GET that shows it.`,
});

/** Returns why each is not tried that is imported, has its own data or follows another event. Throws UsageError for any other request. */
export function leftOut(failing: readonly Alone[], { rejectedInSetup, portAdvice, options }: Survey): readonly string[] {
  const following = options.events.flatMap((events) => events.slice(1));
  const own = failing.filter(({ request }) => !request.isImported && request.data === undefined && !following.includes(request.name));
  const [first] = own;
  if (first === undefined) return failing.map((one) => `${responseText(one)} when it is sent alone`);
  const lines = [
    `${own.length === 1 ? 'a request fails' : 'requests fail'} when sent alone after the setup:`,
    ...own.map((one) => `  ${responseText(one)}`),
    ...rejectedInSetup.map((one) => `The setup was rejected too: ${one}`),
    "Correct the request, or send what it needs in 'setUp'.",
    ...portAdvice,
  ];
  throw withOutput(lines.join('\n'), first);
}
