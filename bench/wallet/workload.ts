/** The test of the wallet, for the simulator and for real processes. */
export interface Sizes {
  readonly instances: number;
  readonly clients: number;
  readonly requestsEach: number;
  /** Deposits from before the test. */
  readonly rows: number;
}

export const USUAL: Sizes = { instances: 2, clients: 3, requestsEach: 10, rows: 0 };

const ACCOUNTS = ['rent', 'food'];
const TIMEOUT_MS = 3_000;
const RETRY_MS = 250;

export const usersOf = ({ clients }: Sizes): readonly string[] => Array.from({ length: clients }, (_, nth) => `user${nth + 1}`);

export const schemaOf = ({ rows }: Sizes): string => `
  create table account (id text primary key, balance int not null);
  create table deposit (id text primary key, amount int not null);
  insert into account values ${ACCOUNTS.map((id) => `('${id}', 0)`).join()};
  insert into deposit select 'user-' || nth, 0 from generate_series(1, ${rows}) nth;`;

/** Tries the instances in turn until one succeeds. */
async function send(instances: readonly string[], first: number, user: string, path: string, body?: object): Promise<unknown> {
  const headers = { user, 'content-type': 'application/json' };
  const request = body === undefined ? { headers } : { headers, method: 'POST', body: JSON.stringify(body) };
  for (let attempt = first; ; attempt++) {
    try {
      const response = await fetch(`${instances[attempt % instances.length]}${path}`, {
        ...request,
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      const result: unknown = await response.json();
      if (response.ok) return result;
    } catch {
      // The instance is down, or its response was lost.
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** Deposits and reads alternately. Returns the sum of its deposits. */
export async function client(instances: readonly string[], user: string, sizes: Sizes): Promise<number> {
  const first = usersOf(sizes).indexOf(user);
  let sum = 0;
  for (let nth = 0; nth < sizes.requestsEach; nth++) {
    const account = `/accounts/${ACCOUNTS[(nth >> 1) % ACCOUNTS.length]}`;
    const deposit = nth % 2 === 0 ? { id: `${user}-${nth}`, amount: nth + 1 } : undefined;
    await send(instances, first + nth, user, deposit === undefined ? account : `${account}/deposits`, deposit);
    sum += deposit?.amount ?? 0;
  }
  return sum;
}

/** The sum of all balances. */
export async function audit(instances: readonly string[]): Promise<number> {
  let sum = 0;
  for (const id of ACCOUNTS) sum += ((await send(instances, 0, 'auditor', `/accounts/${id}`)) as { balance: number }).balance;
  return sum;
}
