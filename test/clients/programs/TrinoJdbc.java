import java.lang.reflect.InvocationTargetException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Timestamp;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Uses a server as tools do by Trino's JDBC driver: TrinoJdbc.java URL USER. */
public class TrinoJdbc {
  private static void expect(Object found, Object wanted) {
    if (!String.valueOf(found).equals(String.valueOf(wanted))) {
      throw new AssertionError("found " + found + " instead of " + wanted);
    }
  }

  private static List<String> column(ResultSet rows, String name) throws SQLException {
    List<String> values = new ArrayList<>();
    while (rows.next()) values.add(rows.getString(name));
    return values;
  }

  /** Each method either answers, or is one that the driver itself does not implement. */
  private static void callAllThatReturnRows(DatabaseMetaData metadata) throws Exception {
    for (var method : DatabaseMetaData.class.getMethods()) {
      if (method.getReturnType() != ResultSet.class) continue;
      Object[] arguments = Arrays.stream(method.getParameterTypes())
          .map(type -> type == int.class ? (Object) 0 : type == boolean.class ? (Object) false : null)
          .toArray();
      try (ResultSet rows = (ResultSet) method.invoke(metadata, arguments)) {
        while (rows.next()) rows.getObject(1);
      } catch (InvocationTargetException error) {
        var cause = error.getCause();
        boolean isOfDriver = cause instanceof SQLFeatureNotSupportedException
            || cause.getClass().getSimpleName().equals("NotImplementedException");
        if (!isOfDriver) throw new AssertionError(method.getName(), cause);
      }
    }
  }

  private static long count(Connection connection, String where) throws SQLException {
    try (var rows = connection.createStatement().executeQuery("SELECT count(*) FROM jdbc " + where)) {
      rows.next();
      return rows.getLong(1);
    }
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  public static void main(String[] args) throws Exception {
    try (Connection connection = DriverManager.getConnection(args[0], args[1], null)) {
      var tables = connection.getMetaData();
      expect(connection.isValid(5), true);
      expect(column(tables.getCatalogs(), "TABLE_CAT"), "[tessera]");
      expect(column(tables.getSchemas("tessera", null), "TABLE_SCHEM"), "[plant]");
      var found = tables.getTables("tessera", "plant", "%", new String[] {"TABLE", "VIEW"});
      expect(column(found, "TABLE_NAME"), "[climate, long]");
      var columns = tables.getColumns("tessera", "plant", "climate", null);
      expect(column(columns, "COLUMN_NAME"), "[line, measure_name, time, celsius, open]");
      expect(tables.getTypeInfo().next(), true);
      expect(tables.getPrimaryKeys("tessera", "plant", "climate").next(), false);
      expect(tables.getUserName(), args[1].split(":")[0]);
      expect(tables.getDatabaseProductVersion(), "479");
      callAllThatReturnRows(tables);

      String sql = "SELECT line, celsius, ? FROM climate WHERE line = ? AND time > ? LIMIT ?";
      try (PreparedStatement statement = connection.prepareStatement(sql)) {
        expect(statement.getParameterMetaData().getParameterCount(), 4);
        expect(statement.getMetaData().getColumnTypeName(2), "double");
        statement.setTimestamp(1, Timestamp.valueOf("2026-01-02 03:04:05.678"));
        statement.setString(2, "a");
        statement.setTimestamp(3, new Timestamp(0));
        statement.setInt(4, 10);
        ResultSet rows = statement.executeQuery();
        expect(rows.next(), true);
        expect(rows.getDouble("celsius"), 21.5);
        expect(rows.getTimestamp(3), "2026-01-02 03:04:05.678");
        expect(rows.next(), false);
      }

      var updates = connection.createStatement();
      expect(updates.executeUpdate("CREATE TABLE jdbc (time timestamp, k varchar, v double)"), 0);
      try (var insert = connection.prepareStatement("INSERT INTO jdbc VALUES (?, ?, ?)")) {
        insert.setTimestamp(1, Timestamp.valueOf("2025-01-02 03:04:05.678"));
        insert.setString(2, "a");
        insert.setDouble(3, 1.5);
        expect(insert.executeUpdate(), 1);
      }
      expect(count(connection, "WHERE time < TIMESTAMP '9999-12-31'"), 1);
      var zoned = updates.executeQuery("SELECT time AT TIME ZONE 'Asia/Kolkata' FROM jdbc");
      zoned.next();
      expect(zoned.getObject(1, ZonedDateTime.class), "2025-01-02T08:34:05.678+05:30[Asia/Kolkata]");

      for (String ending : List.of("", " RETURNING mutation_id")) {
        execute(connection, "DELETE FROM jdbc WHERE true" + ending);
        expect(count(connection, ""), 0);
        execute(connection, "UNDELETE FROM jdbc WHERE true");
        expect(count(connection, ""), 1);
      }

      connection.setAutoCommit(false);
      try {
        execute(connection, "DELETE FROM jdbc WHERE true");
        throw new AssertionError("rows were deleted in a transaction");
      } catch (SQLException error) {
        expect(error.getErrorCode(), 25);
      }
      expect(count(connection, ""), 1);
      connection.rollback();
      connection.setAutoCommit(true);
      expect(updates.executeUpdate("DELETE FROM jdbc WHERE v = 1.5"), 1);
      updates.executeUpdate("DROP TABLE jdbc");

      connection.createStatement().execute("USE tessera.other");
      expect(connection.getSchema(), "other");
      try {
        connection.createStatement().executeQuery("SELECT * FROM plant.nothing");
        throw new AssertionError("a missing table was found");
      } catch (SQLException error) {
        expect(error.getErrorCode(), 46);
      }
    }
  }
}
