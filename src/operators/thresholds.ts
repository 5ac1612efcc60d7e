/**
 * The figures by which the planner chooses among operators. None of them changes a result. They
 * were measured with `npm run bench` on two cores, and a cell is the unit of work: one value that a
 * kernel reads from memory, in about 2.5 ns.
 */

const MIB = 1024 * 1024;

/** The sizes at which one plan becomes better than another. The differential test varies them. */
export const THRESHOLDS = {
  // The thread that runs a statement.

  /**
   * Cells that a statement may read in the main thread: about a millisecond. A round trip to a
   * worker takes a fifth of that on an idle machine, and several times as long on a busy one.
   */
  inPlaceCellsMax: 400_000,
  /** The same if the estimate was wrong: 5 ms, with yields. */
  inPlaceGuessedCellsMax: 2_000_000,
  /**
   * Bytes of strings that filters may read in the main thread, if all have the maximum length:
   * about 10 ms. Typical strings take a fraction of that.
   */
  inPlaceFilterBytesMax: 8 * MIB,
  /** Result cells that may be formatted in the main thread: about a millisecond. */
  inPlaceResultCellsMax: 10_000,
  /** Rows for which SQL uses all cores: tens of milliseconds. Starting its threads takes one. */
  largeSqlRowsMin: 300_000,

  // Exchanges.

  /** Cells for which a second thread pays: 3 ms, against half a millisecond to merge its groups. */
  parallelCellsMin: 1_500_000,
  /**
   * Cells of one fragment. Threads switch statements between fragments, so this bounds how long
   * statements wait for each other: about 40 ms. Smaller fragments cost more in total, because each
   * has its own groups.
   */
  fragmentCellsMax: 16_000_000,
  /** Rows for each thread that takes a share of an aggregate on ordinals. */
  sharedRowsMin: 250_000,
  /** Merging one column of a group takes as long as reading this many cells. */
  mergedCells: 20,
  /** Each fragment that scans files queues for a worker like a statement, in a bounded queue. */
  scanningFragmentsMax: 16,
  /** With this many objects for each thread, none has to be cut for the shares to be even. */
  wholeObjectsMin: 4,
  /**
   * Below this number of cells, a member returns raw rows (about 200 KB) instead of groups, so that
   * the requester can run a small statement entirely in its main thread.
   */
  groupedCellsMin: 25_000,
  /** Summaries go to other processes if their objects have the values of this many fragments. */
  summedFragmentsMin: 4,
  /** Rows of a table that is sent along with every subplan. */
  broadcastRowsMax: 100_000,
  /** Samples of a selector that may wait for later objects. Beyond this, their keys are read ahead. */
  waitingSampleBytesMax: 4 * 1024 * 1024,
  /** Cells of uncached objects from which a PromQL aggregation uses several threads: 300 ms. */
  dividedCellsMin: 10_000_000,
  /** Each of them reads all keys, in the time of about half this share of the rows. */
  dividedShareMin: 1 / 16,
  /** With fewer rows for each group, merging states takes a tenth as long as computing them. */
  mergedGroupRowsMin: 100,
  /** Groups that are worth merging in another process: 100,000, or three times its round trip. */
  mergedBytesMin: 2 * MIB,
  /** An integer of this size is taken for an identifier, which a search finds in few rows. */
  identifierMin: 100_000,

  // Aggregates, instead of SQL.

  /** Groups times aggregates in memory, of up to 32 bytes each. SQL can use the disk for more. */
  kernelStatesMax: 4 * MIB,
  /** If more than this share of the rows has a key of its own, SQL groups them faster. */
  rareShareMax: 1 / 16,
  /** Groups of this size are merged in the time that SQL needs to start. */
  groupBytesMin: 2 * MIB,
  /** Cells up to which SQL computes percentiles and distinct counts: a few hundred megabytes. */
  sqlValuesMax: 20_000_000,
  /** Distinct strings of a key in one object from which merging groups costs more than reading. */
  manyTextsMin: 8192,
  /** Strings are nearly unique if they have fewer rows than this on average. */
  rowsPerTextMin: 4,
  /** The same as a share of the rows of one object, which has only some of their repeats. */
  uniqueShareMin: 0.9,
  /** Memory of an aggregate of many strings, if its worker's share is not smaller. */
  kernelTextBytesMax: 2048 * MIB,
  /** With fewer groups or more rows in each, sketches on several threads beat exact percentiles. */
  exactGroupsMin: 24,
  exactRowsPerGroupMax: 65_536,

  // Order.

  /** Rows that are sorted without SQL, which is faster for more. */
  directSortRowsMax: 10_000,
  /** The rows that one thread fetches from objects for a search. With more, SQL reads them. */
  foundBytesMax: 8 * MIB,
  /** The memory of ordered operators for decoded objects, and the same for one partition. */
  orderedBytesMax: 1024 * MIB,
  /** They take partitions until they have this many rows, whose columns fit the processor's cache. */
  orderedBatchRows: 16_384,

  // The way in which an object is read.

  /** Rows of an object that a kernel reads in about the time that opening its summary takes. */
  summaryRowsMin: 100_000,
  /** Rows of a cached object that are handed to SQL in the time that opening its file takes. */
  fileRowsMin: 100_000,
  /**
   * Handing this share of a cached object's rows to SQL takes as long as reading its whole file.
   */
  handedShareMax: 1 / 2,
  /** The same for large string columns, each value of which is a cache miss in memory. */
  handedTextShareMax: 1 / 5,
  /** Visiting a series of a cached object takes as long as reading this many rows from its file. */
  seriesFileRows: 16,
  /** With less of an object's time range, searching each series beats testing all times. */
  columnShareMin: 1 / 8,
  /** Rows that a kernel decodes instead of leaving them to SQL, which takes 10 ms to start. */
  extractedRowsMax: 100_000,
  /** The largest share of a scan's rows that a kernel reads from files if SQL reads them faster. */
  fileShareMax: 1 / 2,
  /** A kernel holds a row group of each column that it reads, which takes up to a megabyte. */
  scannedColumnsMax: 32,
  /** The series of an object that a scan of its cached columns matches with those of late rows. */
  lateObjectSeriesMax: 10_000,

  // Pruning.

  /** Series of a local object from which lookups in its index beat the query workers. */
  manySeriesMin: 5000,
  /** The largest share of a large object's series that is looked up instead of scanned. */
  lookupShareMax: 1 / 8,
  /** So few keys of a lookup table cost less than finding them. */
  joinKeysMin: 100,
  /** Each such key is searched in each object, which takes as long as joining this many rows. */
  rowsPerJoinKey: 1000,
};

export type Thresholds = Readonly<typeof THRESHOLDS>;

/** What the estimates assume about work and about sizes that the tile index does not have. */
export const COSTS = {
  /** The cells that decoding one value from a file takes. */
  decodedCells: 10,
  /** The cells that visiting a slice takes, without its rows. */
  sliceCells: 64,
  /** Testing and rejecting a row. Further conditions test only the rows that passed the first. */
  filterCells: 2,
  /** A pattern or a function of strings for one row, if one in ten rows has a new string. */
  parsingCells: 16,
  /** A window or an ASOF join for one row. */
  orderedRowCells: 8,
  /** Merging one column of a cell of a summary. */
  summedCells: 10,
  /** Merging this many bytes of groups takes as long as SQL needs for a row. */
  groupBytesPerRow: 8,
  /** One condition for one row or series, in bytes of strings that are read in the same time. */
  rowTestBytes: 4,
  seriesTestBytes: 16,
  /** A test for equality, which rarely reads more than the start of a string. */
  equalityBytes: 64,

  /** What DuckDB holds for each file of a statement, until the statement ends. */
  sqlFileBytes: 8 * 1024,
  /** The encoded size of one column of a group. */
  encodedCellBytes: 10,
  /** A value in the column cache. */
  packedCellBytes: 4,
  /** A value in a batch of partitions, with its mark for NULL and room to grow. */
  orderedCellBytes: 11,
  /** A decoded value of a subplan, with room for an interval that is larger than estimated. */
  subplanCellBytes: 16,
  /** Memory never makes a subplan smaller than this. */
  subplanCellsMin: 10_000,
  /** The memory that SQL needs for each value that it keeps, including growth and merging. */
  sqlValueBytes: 32,
  /** The same for a list of values, which may be half empty and is copied when it grows. */
  listedValueBytes: 32,
  /** A value of a sketch that is merged: its buckets, which are mostly empty, and its copies. */
  countedValueBytes: 160,
  /** A point of a time series that is merged, and so copied into a block and encoded. */
  mergedPointBytes: 64,
  /** DuckDB holds a page compressed and uncompressed, and its strings in a dictionary or vector. */
  pageCopies: 4,

  /** The fewest rows that the series of an object have on average, unless they are counted. */
  rowsPerSeries: 1000,
  /** The distinct values of a measure that is a key. */
  keyValues: 16,
  /** The groups of a dimension with unlisted values, and the share of series with one value. */
  unlistedGroups: 64,
  unlistedValueShare: 1 / 16,
  /** Cells of summaries that have the same series or the same span, in objects of some hours. */
  summedCellsPerGroup: 8,
  /** The span of a summary that does not record its own. */
  summarySpanNanos: 3_600_000_000_000n,
} as const;
