import com.zaxxer.hikari.HikariDataSource;
import java.sql.*;
import java.util.Scanner;
import java.util.concurrent.*;

/** The equivalent of mysql2Pools.ts for a default HikariCP pool with MySQL Connector/J. */
class HikariPools {
    static final String INSERT = "INSERT INTO requests () VALUES ()";
    static final String SELECT = "SELECT id FROM requests WHERE id = 1";
    static volatile double shareOfFullRate = 0.1;

    final HikariDataSource pool = new HikariDataSource();
    final ExecutorService workers = new ThreadPoolExecutor(
        10, 10, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(10), new ThreadPoolExecutor.DiscardPolicy());
    final String name;
    final boolean writes;
    double due;
    long sent, succeeded, gapNanos, succeededAt = System.nanoTime();

    HikariPools(String[] address) {
        name = address[0];
        writes = address[3].equals("write");
        pool.setJdbcUrl("jdbc:mysql://" + address[1] + ":" + address[2] + "/" + System.getenv("DB_database") + "?sslMode=REQUIRED&useLocalSessionState=true");
        pool.setUsername(System.getenv("DB_username"));
        pool.setPassword(System.getenv("DB_password"));
    }

    void queueRequest() {
        due += shareOfFullRate;
        if (due < 1) return;
        due -= 1;
        long number = sent++;
        workers.execute(() -> sendRequest(number));
    }

    void sendRequest(long number) {
        try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
            boolean isTransaction = number % 10 == 0;
            if (isTransaction) statement.execute(writes ? "START TRANSACTION" : "START TRANSACTION READ ONLY");
            statement.execute(writes && (isTransaction || number % 10 == 5) ? INSERT : SELECT);
            if (isTransaction) statement.execute("COMMIT");
            recordSuccess();
        } catch (SQLException error) {
            Object code = error.getErrorCode() > 0 ? error.getErrorCode() : error.getSQLState();
            System.out.println("error " + name + " " + code + " " + error.getMessage().replace('\n', ' '));
        }
    }

    synchronized void recordSuccess() {
        gapNanos = Math.max(gapNanos, System.nanoTime() - succeededAt);
        succeededAt = System.nanoTime();
        succeeded++;
    }

    synchronized void report() {
        System.out.println("ok " + name + " " + succeeded + " " + gapNanos / 1_000_000);
        succeeded = gapNanos = 0;
    }

    public static void main(String[] arguments) throws SQLException {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        for (int at = 1; at < arguments.length; at++) {
            HikariPools client = new HikariPools(arguments[at].split(","));
            client.pool.getConnection().close();
            timer.scheduleAtFixedRate(client::queueRequest, 0, (long) (1e6 / Double.parseDouble(arguments[0])), TimeUnit.MICROSECONDS);
            timer.scheduleAtFixedRate(client::report, 0, 250, TimeUnit.MILLISECONDS);
        }
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); )
            shareOfFullRate = Double.parseDouble(input.nextLine()) / Double.parseDouble(arguments[0]);
    }
}
