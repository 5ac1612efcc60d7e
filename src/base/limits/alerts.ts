/** Limits of alerts and recording rules. */

// --- alerts and recording rules ---

/** Alerts and recording rules of one account. @public */
export const RULES_MAX = 5000;
/** Characters of the name of a rule. @public */
export const RULE_NAME_CHARS_MAX = 512;
/** Characters of a rule's query, labels and annotations. Every metadata snapshot has them. @public */
export const RULE_CHARS_MAX = 32_768;
/** Shortest time between two evaluations of a rule. @public */
export const RULE_EVERY_MS_MIN = 1000;
/** Longest interval in the definition of a rule. @public */
export const RULE_INTERVAL_MS_MAX = 366 * 86_400_000;
/** Rows that the query of an alert may return. With more, its evaluation fails. @public */
export const ALERT_ROWS_MAX = 1000;
/** Series that a recording rule may return. With more, its evaluation fails. @public */
export const RECORDED_SERIES_MAX = 100_000;
/** Time after which the evaluation of a rule fails. @public */
export const RULE_EVALUATION_MS_MAX = 120_000;
/** Least delay with which a rule counts as behind. It also has to miss a whole interval. @public */
export const RULE_BEHIND_MS_MIN = 10_000;
/** Evaluations that run at the same time, unless there are more query workers. */
export const RULES_AT_ONCE_MIN = 4;
/** Characters of an expanded template, or of a string in a row. More are cut off. @public */
export const ALERT_TEXT_CHARS_MAX = 4000;
/** Characters of all labels, values and annotations of one alert. @public */
export const ALERT_CHARS_MAX = 65_536;
/** Actions that one template may execute, including those in loops. @public */
export const TEMPLATE_STEPS_MAX = 10_000;
/** Depth to which the blocks and parentheses of a template may be nested. */
export const TEMPLATE_DEPTH_MAX = 50;
/** Time for which a change of an alert's state is sent again until it is accepted. @public */
export const ALERT_DELIVERY_MS_MAX = 7 * 86_400_000;
