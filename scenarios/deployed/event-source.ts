/** Follows a message as a browser does. The standard client parses the streams, reconnects, and decides where to resume. */
import { EventSource } from 'eventsource';
import type { Fields } from '../../invariants/clients/requests/request.js';
import { objectIn } from './http-contract.js';

/** Requests the stream with the client's headers, and resolves to as much of it as has arrived. A rejection ends the client. */
export type Connect = (headers: Readonly<Record<string, string>>) => Promise<{ readonly text: string; readonly headers: Headers }>;

/** Resolves to the end of the message, with the turns of all connections. */
export function followMessage(url: string, connect: Connect): Promise<Fields> {
  return new Promise((resolve, reject) => {
    const turns: string[] = [];
    const source = new EventSource(url, {
      async fetch(_, init) {
        const sent = Object.fromEntries(Object.entries(init.headers).map(([name, value]) => [name.toLowerCase(), value]));
        try {
          const { text, headers } = await connect(sent);
          return new Response(text, { headers });
        } catch (error) {
          source.close();
          reject(error);
          throw error;
        }
      },
    });
    source.addEventListener('turn', ({ data }) => turns.push(String(data)));
    for (const type of ['done', 'failed']) {
      source.addEventListener(type, ({ data }) => {
        source.close();
        resolve({ ...objectIn(String(data)), turns: turns.map(objectIn) });
      });
    }
  });
}
