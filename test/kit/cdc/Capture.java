import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.FileReader;
import java.util.Properties;

/** Runs Debezium's embedded engine and prints each change as a line of JSON. */
public class Capture {
  public static void main(String[] args) throws Exception {
    var properties = new Properties();
    properties.load(new FileReader(args[0]));
    // The engine stops if it cannot connect while it starts, and a deployment would then restart it.
    for (int start = 0; start < 10; start++) {
      DebeziumEngine.create(Json.class)
          .using(properties)
          .notifying(change -> System.out.println(change.value()))
          .build()
          .run();
    }
    System.exit(1);
  }
}
