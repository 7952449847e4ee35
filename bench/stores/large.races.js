import { defineRaces, mongodb, mysql, postgres } from 'kelpie-dst';

const { STORE = 'postgres', ROWS = '1000', BYTES = '0', SHAPE = 'list' } = process.env;
const TABLE = 'create table items (id int primary key, name text, sold int)';

const HOSTS = {
  postgres: () => postgres({ schema: `${TABLE}; insert into items select n, 'item ' || n, 0 from generate_series(1, ${ROWS}) n` }),
  mysql: () =>
    mysql({
      schema: `${TABLE}; set cte_max_recursion_depth = ${ROWS}; insert into items
        with recursive series (n) as (select 1 union all select n + 1 from series where n < ${ROWS})
        select n, concat('item ', n), 0 from series`,
    }),
  mongodb() {
    const documents = Array.from({ length: Number(ROWS) }, (_, n) => ({ _id: n, name: `item ${n}`, sold: 0 }));
    return mongodb({ schema: JSON.stringify({ collections: { items: { documents } } }) });
  },
};

export default defineRaces({
  app: './large.js',
  instances: 1,
  env: { DATABASE_URL: `${STORE}://${STORE === 'mongodb' ? '' : 'app@'}db/app`, BYTES, SHAPE },
  hosts: { db: HOSTS[STORE]() },
  requests: { sell: ['POST', '/sell'], ...(BYTES !== '0' && { list: ['GET', '/items'] }) },
});
