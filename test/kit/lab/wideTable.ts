/** Creates `app.wide`, in which a small update of every row changes more pages than a socket can buffer. */
export async function createWideTable(server: { sql(statement: string): Promise<unknown> }): Promise<void> {
  await server.sql("CREATE TABLE app.wide (id SERIAL PRIMARY KEY, n INT, pad VARBINARY(7000))");
  await server.sql("INSERT INTO app.wide VALUES (NULL, 0, REPEAT('x', 7000))");
  for (let doubling = 0; doubling < 12; doubling += 1)
    await server.sql("INSERT INTO app.wide SELECT NULL, n, pad FROM app.wide");
}
