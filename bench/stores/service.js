/** One wallet on each database that DATABASE_URL can name. A withdrawal is correct, and a bonus can be lost. */
import http from 'node:http';

const url = process.env.DATABASE_URL;

async function onSql(connect) {
  const setup = await connect();
  await setup.query('create table if not exists wallets (id int primary key, cents int, points int)');
  await setup.query('create table if not exists entries (id serial primary key, cents int)');
  setup.release();
  return (work) => connect().then((client) => work(client).finally(() => client.release()));
}

async function sqlRoutes(connect) {
  const withClient = await onSql(connect);
  const run = (sql) => withClient((client) => client.query(sql));
  return {
    open: () => run('insert into wallets values (1, 100, 0)'),
    withdraw: () =>
      withClient(async ({ query }) => {
        await query('begin');
        const [{ cents }] = await query('select cents from wallets where id = 1 for update');
        if (cents >= 30) {
          await query('update wallets set cents = cents - 30 where id = 1');
          await query('insert into entries (cents) values (-30)');
        }
        await query('commit');
      }),
    async bonus() {
      const [{ points }] = await run('select points from wallets where id = 1');
      await run(`update wallets set points = ${points + 5} where id = 1`);
    },
    deposit: () => run('update wallets set cents = cents + 10 where id = 1'),
    wallet: () => run('select cents, points from wallets'),
  };
}

const ROUTES = {
  async postgres() {
    const pool = new (await import('pg')).default.Pool({ connectionString: url });
    const wrapped = (client) => ({ query: async (sql) => (await client.query(sql)).rows, release: () => client.release() });
    return sqlRoutes(() => pool.connect().then(wrapped));
  },
  async mysql() {
    const pool = (await import('mysql2/promise')).default.createPool(url);
    const wrapped = (client) => ({ query: async (sql) => (await client.query(sql))[0], release: () => client.release() });
    return sqlRoutes(() => pool.getConnection().then(wrapped));
  },
  async mongodb() {
    const client = await (await import('mongodb')).MongoClient.connect(url);
    const wallets = await client.db().createCollection('wallets');
    const entries = await client.db().createCollection('entries');
    async function withdraw(session) {
      const { matchedCount } = await wallets.updateOne({ _id: 1, cents: { $gte: 30 } }, { $inc: { cents: -30 } }, { session });
      if (matchedCount === 1) await entries.insertOne({ cents: -30 }, { session });
    }
    return {
      open: () => wallets.insertOne({ _id: 1, cents: 100, points: 0 }),
      withdraw: () => client.withSession((session) => session.withTransaction(withdraw)),
      bonus: async () => wallets.updateOne({ _id: 1 }, { $set: { points: (await wallets.findOne()).points + 5 } }),
      deposit: () => wallets.updateOne({ _id: 1 }, { $inc: { cents: 10 } }),
      wallet: () => wallets.find().toArray(),
    };
  },
};

const routes = await ROUTES[url.split(':')[0]]();

async function respond(request, response) {
  const result = await routes[request.url.slice(1)]();
  response.end(request.method === 'GET' ? JSON.stringify(result) : '');
}

http.createServer((request, response) => void respond(request, response)).listen(3000);
