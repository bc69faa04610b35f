import { task } from "windrow";
import { drizzle } from "drizzle-orm/node-postgres";
import { integer, pgTable, serial, text } from "drizzle-orm/pg-core";
const users = pgTable("users", { id: serial().primaryKey(), name: text(), age: integer() });
const db = drizzle("postgres://database.test?sslmode=no-verify");
export default task("run", { connections: ["db"] }, () =>
  db.transaction(async (tx) => {
    await tx.execute("create temp table users(id serial primary key, name text, age int)");
    return tx.insert(users).values({ name: "Zoë", age: 3 }).returning({ name: users.name, age: users.age });
  }),
);
