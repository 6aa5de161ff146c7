/** Compares the attributes of events, as in the CloudEvents Subscriptions API. */
export interface Filter {
  /** Each of these attributes must equal its value. */
  exact?: Record<string, string>;
  /** Each of these attributes must begin with its value. */
  prefix?: Record<string, string>;
  /** Each of these attributes must end with its value. */
  suffix?: Record<string, string>;
  /** All of these filters must match. */
  all?: Filter[];
  /** At least one of these filters must match. */
  any?: Filter[];
  /** This filter must not match. */
  not?: Filter;
}
