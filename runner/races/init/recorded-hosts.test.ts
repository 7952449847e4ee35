import { expect, test } from 'vitest';
import { recordedHosts, withForwarded } from './recorded-hosts.js';

const database = { maker: 'postgres', host: 'localhost', port: 5433, name: 'shop' } as const;
const mail = (port: number) => ({ maker: 'smtp', host: '127.0.0.1', port }) as const;

test('of the servers that each test file has started, the variables choose one', () => {
  const peers = [database, mail(40_001), mail(40_002), { maker: 'redis', host: 'cache', port: 7000 } as const];
  expect(recordedHosts(database, peers, { ANY_NAME: '40002' }, [])).toMatchObject([
    { name: 'db', port: 5433, isForwarded: true },
    { name: 'cache', port: 7000, isForwarded: false },
    { name: 'smtp', port: 40_002, isForwarded: true },
  ]);
});

test('servers that share a machine are forwarded from localhost', () => {
  const hosts = recordedHosts({ ...database, host: 'box' }, [{ ...mail(25), host: 'box' }], {}, []);
  const values = ['box', 'postgres://box:box@box:5433/box', 'boxes'];
  expect(values.map((value) => withForwarded(value, hosts))).toEqual(['localhost', 'postgres://box:box@localhost:5433/box', 'boxes']);
});

test.each(['postgres://10.0.0.5:5433?ssl=false', 'host=10.0.0.5 port=5433'])('the address in %s is forwarded', (value) => {
  const hosts = recordedHosts({ ...database, host: '10.0.0.5' }, [], {}, []);
  expect(withForwarded(value, hosts)).toBe(value.replace('10.0.0.5', 'localhost'));
});
