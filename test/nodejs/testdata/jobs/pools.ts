// Pools keep working after durable waits.
import { sleep, task } from "windrow";
import Redis from "ioredis";
import mysql from "mysql2/promise";
import pg from "pg";

const postgres = new pg.Pool({ connectionString: "postgres://database.test", ssl: { rejectUnauthorized: false } });
const maria = mysql.createPool("mysql://database.test");
const redis = new Redis("redis://database.test");

export default task("run", { connections: ["db", "mysql", "cache"], timeout: "1m" }, async () => {
  const seen = [];
  for (let i = 0; i < 5; i++) {
    const [a, b, c] = await Promise.all([
      postgres.query("select $1::int as n", [i]),
      maria.query("select ? as n, 'é' as s", [i]),
      redis.echo(`é${i}`),
    ]);
    seen.push([a.rows, b[0], c]);
    await sleep("200ms");
  }
  return seen;
});
