/** A service whose cost should follow its requests: one updates a single row, and one returns about BYTES of JSON. */
import http from 'node:http';

const { DATABASE_URL: url, BYTES, SHAPE } = process.env;
const BYTES_PER_ITEM = 30;
const UPDATE = 'update items set sold = 1 where id = 7';

const SELLERS = {
  async postgres() {
    const pool = new (await import('pg')).default.Pool({ connectionString: url }).on('error', () => undefined);
    return () => pool.query(UPDATE);
  },
  async mysql() {
    const pool = (await import('mysql2/promise')).default.createPool(url);
    return () => pool.query(UPDATE);
  },
  async mongodb() {
    const items = (await (await import('mongodb')).MongoClient.connect(url)).db().collection('items');
    return () => items.updateOne({ _id: 7 }, { $set: { sold: 1 } });
  },
};

const sell = await SELLERS[url.split(':')[0]]();
const items = Array.from({ length: Number(BYTES) / BYTES_PER_ITEM }, (_, id) => ({ id, name: `item ${id}` }));
const list = JSON.stringify(SHAPE === 'map' ? Object.fromEntries(items.map(({ id, name }) => [`product-${id}`, name])) : items);

function respond(request, response) {
  if (request.method === 'GET') return void response.setHeader('content-type', 'application/json').end(list);
  sell().then(
    () => response.end(),
    () => response.writeHead(503).end(),
  );
}

http.createServer(respond).listen(3000);
