import express from 'express';

express()
  .get('/', (_request, response) => response.send('0'))
  .listen(8080);
