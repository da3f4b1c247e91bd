import java.sql.*;

/** Connects with a JDBC URL and an optional user and password, and prints the TLS cipher. */
class Address {
    public static void main(String[] words) throws SQLException {
        try (Connection db = words.length > 1 ? DriverManager.getConnection(words[0], words[1], words[2]) : DriverManager.getConnection(words[0]);
                ResultSet status = db.createStatement().executeQuery("SHOW SESSION STATUS LIKE 'Ssl_cipher'")) {
            status.next();
            System.out.println(status.getString(2));
        }
    }
}
