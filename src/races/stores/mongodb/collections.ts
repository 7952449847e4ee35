/** Two transactions that both create a collection conflict. That happens only once in production, and here it would hide their race. */
import type { Message } from '../../observation.js';

/** The collections that transactions create, each after its database and a dot. @param present the sources that exist after the setup */
export function missingCollections(messages: readonly Message[], present: readonly string[]): readonly string[] {
  const creates = ({ session, writes }: Message): boolean => session !== undefined && [...writes].some((one) => !present.includes(one));
  return messages.filter(creates).flatMap(({ collections }) => collections?.writes.map((name) => `${collections.database}.${name}`) ?? []);
}
