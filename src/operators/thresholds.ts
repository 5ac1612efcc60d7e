/**
 * The tuning constants of the query planner (query/physical/): the sizes at which it prefers one
 * plan to another, and the costs that its estimates assume. None of them changes a result. They
 * were measured with `npm run bench` on two cores.
 *
 *     cell       the unit of work: one value that a kernel reads from memory, in about 2.5 ns
 *     kernel     a filter and a GROUP BY that run in one pass, without SQL (DuckDB)
 *     object     a Parquet file of sealed rows; its *summary* has precomputed aggregates
 *     fragment   a part of a query that another thread or process runs, below an *exchange*
 *     subplan    a fragment that runs SQL or PromQL
 *     state      the unfinished value of an aggregate for one group
 *     ordinal    a number that stands for a string within one thread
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
  /**
   * The limit on all cells of a statement that is expected to read only its newest or oldest time
   * bins, in case it has to read everything after all: 5 ms, with yields to the event loop.
   */
  inPlaceGuessedCellsMax: 2_000_000,
  /**
   * Bytes of strings that filters may read in the main thread, if all have the maximum length:
   * about 10 ms. Typical strings take a fraction of that.
   */
  inPlaceFilterBytesMax: 8 * MIB,
  /** Result cells that may be formatted in the main thread: about a millisecond. */
  inPlaceResultCellsMax: 10_000,
  /** Rows from which SQL uses all cores. They take tens of ms, and starting the threads one. */
  largeSqlRowsMin: 300_000,

  // Exchanges.

  /** Cells that justify a further thread: 3 ms, against half a millisecond to merge its groups. */
  parallelCellsMin: 1_500_000,
  /**
   * Cells of one fragment. Threads switch statements between fragments, so this bounds how long
   * statements wait for each other: about 40 ms. Smaller fragments cost more in total, because each
   * has its own groups.
   */
  fragmentCellsMax: 16_000_000,
  /** Rows for each thread that takes a share of an aggregate on ordinals. */
  sharedRowsMin: 250_000,
  /** Samples in memory for each thread that shares a part of a PromQL query: about 4 ms. */
  sharedSamplesMin: 100_000,
  /** Rows per series from which PromQL has objects cached that it has so far only looked up. */
  cachedSeriesRowsMin: 64,
  /** Merging one column of a group takes as long as reading this many cells. */
  mergedCells: 20,
  /**
   * The fragments that scan the files of one scan. Each takes a place in the bounded queue in which
   * statements wait for a worker.
   */
  scanningFragmentsMax: 16,
  /** With this many objects for each thread, none has to be cut for the shares to be even. */
  wholeObjectsMin: 4,
  /**
   * Below this number of cells, a member returns raw rows (about 200 KB) instead of groups, so that
   * the requester can run a small statement entirely in its main thread.
   */
  groupedCellsMin: 25_000,
  /**
   * Other processes read the summaries of a scan only if its objects have this many times the cells
   * of an ordinary fragment.
   */
  summedFragmentsMin: 4,
  /** The rows of a joined table that is small enough for every subplan to read it whole. */
  broadcastRowsMax: 100_000,
  /**
   * The samples that a PromQL selector may buffer because later objects might continue their
   * series. Beyond this, it reads the series keys of those objects in advance to find out.
   */
  waitingSampleBytesMax: 4 * 1024 * 1024,
  /** Cells of uncached objects from which a PromQL aggregation uses several threads: 300 ms. */
  dividedCellsMin: 10_000_000,
  /**
   * The smallest share of the objects' rows that such an aggregation must request. Every thread
   * reads all series keys, which takes as long as reading about half this share of the rows.
   */
  dividedShareMin: 1 / 16,
  /**
   * With fewer rows in each group, merging the states takes over a tenth of the time of computing
   * them, and subplans are considered instead of a kernel.
   */
  mergedGroupRowsMin: 100,
  /**
   * The encoded groups that justify a further process for merging them: about 100,000 groups, which
   * take three times as long as the round trip.
   */
  mergedBytesMin: 2 * MIB,
  /** In `column = n`, a number from this size is assumed to be an id, which few rows have. */
  identifierMin: 100_000,

  // Aggregates, instead of SQL.

  /** Groups times aggregates in memory, of up to 32 bytes each. SQL can use the disk for more. */
  kernelStatesMax: 4 * MIB,
  /** If more than this share of the rows has a key of its own, SQL groups them faster. */
  rareShareMax: 1 / 16,
  /** A fragment's groups may always take this much. Merging them takes as long as starting SQL. */
  groupBytesMin: 2 * MIB,
  /** Cells up to which SQL computes percentiles and distinct counts: a few hundred megabytes. */
  sqlValuesMax: 20_000_000,
  /** Distinct strings of a key in one object from which merging groups costs more than reading. */
  manyTextsMin: 8192,
  /** Strings are nearly unique if they have fewer rows than this on average. */
  rowsPerTextMin: 4,
  /**
   * They are also nearly unique if more than this share of an object's values are distinct. It is
   * stricter, because one object has only some of the repeats of a string.
   */
  uniqueShareMin: 0.9,
  /** Memory of an aggregate of many strings, if its worker's share is not smaller. */
  kernelTextBytesMax: 2048 * MIB,
  /**
   * Percentiles are computed from lists of all values only with at least this many groups, of at
   * most this many rows. Otherwise sketches on several threads are faster.
   */
  exactGroupsMin: 24,
  exactRowsPerGroupMax: 65_536,

  // Order.

  /** Rows that are sorted without SQL, which is faster for more. */
  directSortRowsMax: 10_000,
  /** The rows that one thread fetches from objects for a search. With more, SQL reads them. */
  foundBytesMax: 8 * MIB,
  /** The memory of windows and ASOF joins for decoded objects, and again for one partition. */
  orderedBytesMax: 1024 * MIB,
  /**
   * Windows and ASOF joins add partitions to a batch until it has this many rows, whose columns fit
   * the CPU cache.
   */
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
  /**
   * If a scan requests a smaller share of an object's time range, the object is cached by series
   * instead of by columns: a binary search in each series then beats testing the time of each row.
   */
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
  /**
   * The largest share of a large object's series that is looked up instead of scanned. It also
   * limits the late rows of an object that is scanned in the column cache (late-objects.ts).
   */
  lookupShareMax: 1 / 8,
  /** Up to this many keys of a small joined table are always used to prune the large table. */
  joinKeysMin: 100,
  /** Pruning by one such key, in every object, takes as long as joining this many rows. */
  rowsPerJoinKey: 1000,
};

export type Thresholds = Readonly<typeof THRESHOLDS>;

/** What the estimates assume about work and about sizes that the tile index does not have. */
export const COSTS = {
  /** PromQL takes as long to find the labels of a series as to evaluate this many samples. */
  seriesSamples: 80,
  /** The cells that decoding one value from a file takes. */
  decodedCells: 10,
  /** The cells that visiting a slice (a run of rows of one series) takes, without its rows. */
  sliceCells: 64,
  /** Testing and rejecting a row. Further conditions test only the rows that passed the first. */
  filterCells: 2,
  /** A pattern or a function of strings for one row, if one in ten rows has a new string. */
  parsingCells: 16,
  /** A window or an ASOF join for one row. */
  orderedRowCells: 8,
  /** The cells that merging one column of one entry of a summary takes. */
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
  /** A subplan may have this many cells, however little memory there is. */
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
  /** The distinct values that are assumed for a measure in a GROUP BY. */
  keyValues: 16,
  /**
   * For a dimension whose values the tile index does not list: how many there are assumed to be,
   * and the share of the series that one requested value is assumed to select.
   */
  unlistedGroups: 64,
  unlistedValueShare: 1 / 16,
  /**
   * The entries of summaries that fall into one group, if a query groups by series or by time but
   * not by both. It is typical of objects that cover a few hours.
   */
  summedCellsPerGroup: 8,
  /** The span of a summary that does not record its own. */
  summarySpanNanos: 3_600_000_000_000n,
} as const;
