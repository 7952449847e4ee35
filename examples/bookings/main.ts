/** A NestJS service with TypeORM, configured as for development. It knows nothing of the simulation. */
import { Body, ConflictException, Controller, Get, Injectable, Module, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { TypeOrmModule } from '@nestjs/typeorm';
// oxlint-disable-next-line typescript/consistent-type-imports -- NestJS injects DataSource by the metadata of its type
import { Column, DataSource, Entity, PrimaryColumn } from 'typeorm';

const SEATS = 2;
/** With `BUG=1`, two transactions count the free seats at the same time. */
const ISOLATION = process.env['BUG'] === '1' ? 'READ COMMITTED' : 'SERIALIZABLE';

@Entity()
class Booking {
  @PrimaryColumn() guest!: string;
  @Column() bookedAt!: Date;
}

@Injectable()
class Bookings {
  constructor(private readonly database: DataSource) {}

  all(): Promise<Booking[]> {
    return this.database.manager.find(Booking);
  }

  /** A guest may repeat the request. */
  book(guest: string): Promise<void> {
    return this.database.transaction(ISOLATION, async (manager) => {
      if (await manager.existsBy(Booking, { guest })) return;
      if ((await manager.count(Booking)) >= SEATS) throw new ConflictException('sold out');
      await manager.insert(Booking, { guest, bookedAt: new Date() });
    });
  }
}

@Controller('bookings')
class BookingsController {
  constructor(private readonly bookings: Bookings) {}

  @Get()
  all(): Promise<Booking[]> {
    return this.bookings.all();
  }

  @Post()
  book(@Body('guest') guest: string): Promise<void> {
    return this.bookings.book(guest);
  }
}

@Module({
  imports: [
    TypeOrmModule.forRoot({
      type: 'postgres',
      url: 'postgres://postgres@localhost/postgres',
      entities: [Booking],
      synchronize: true,
      connectTimeoutMS: 2_000,
      // After a query has timed out, its connection returns to the pool. Only keep-alive notices that the server has lost power.
      extra: { query_timeout: 2_000, keepAlive: true, keepAliveInitialDelayMillis: 5_000, idle_in_transaction_session_timeout: 2_000 },
    }),
  ],
  controllers: [BookingsController],
  providers: [Bookings],
})
// oxlint-disable-next-line typescript/no-extraneous-class -- NestJS names a module by a class
class App {}

await (await NestFactory.create(App)).listen(3000);
