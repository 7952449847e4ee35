import format from '~/format';
import letter from './letter.txt';

const { mug } = require('./prices.json');
console.log(letter.trim().replace('NAME', process.env.CUSTOMER).replace('PRICE', format(mug)));
