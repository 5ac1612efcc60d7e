import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.rest.RESTCatalog;

/**
 * Loads a table once with Iceberg's Java client, and refreshes it for each line on stdin. It prints
 * what iceberg-refresh.ts describes: IcebergRefresh.java URL TABLE ID:SECRET.
 */
public class IcebergRefresh {
  public static void main(String[] args) throws Exception {
    try (RESTCatalog catalog = new RESTCatalog()) {
      catalog.initialize("tessera", Map.of(
          "uri", args[0],
          "credential", args[2],
          "io-impl", "org.apache.iceberg.aws.s3.S3FileIO",
          "http-client.type", "urlconnection"));
      Table table = catalog.loadTable(TableIdentifier.parse(args[1]));
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
      while (input.readLine() != null) {
        table.refresh();
        System.out.println(describe(table));
      }
    }
  }

  private static String describe(Table table) throws Exception {
    String location = ((BaseTable) table).operations().current().metadataFileLocation();
    TableMetadata stored = TableMetadataParser.read(table.io(), location);
    if (stored.currentSnapshot().snapshotId() != table.currentSnapshot().snapshotId()) {
      throw new AssertionError("the metadata file has another snapshot");
    }
    long rows = 0;
    int deleteFiles = 0;
    try (var tasks = table.newScan().planFiles()) {
      for (FileScanTask task : tasks) {
        rows += task.file().recordCount();
        for (DeleteFile file : task.deletes()) rows -= file.recordCount();
        deleteFiles += task.deletes().size();
      }
    }
    String columns = table.schema().columns().stream()
        .map(column -> column.name()).collect(Collectors.joining(","));
    return String.format(
        "{\"rows\": %d, \"columns\": \"%s\", \"deleteFiles\": %d}", rows, columns, deleteFiles);
  }
}
