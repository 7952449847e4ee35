import { ObjectId } from 'bson';
import { expect, test } from 'vitest';
import { counterIn, counterNamed } from './counters.js';

const TENANT = '6955b9000000000000000001';

test.each([
  [{ _id: 'invoice', seq: 7 }, [{ _id: 'invoice' }]],
  [{ _id: new ObjectId(), tenant: new ObjectId(TENANT), seq: 7, __v: 0 }, [{ tenant: { $oid: TENANT } }]],
  [{ _id: 'mug', sold: 7, stock: 3 }, []],
])('the counter in %j has the filter %j', (document, filters) => {
  expect(Object.keys(counterIn('app', 'counters', document)).map((name) => counterNamed(name)?.filter)).toEqual(filters);
});
