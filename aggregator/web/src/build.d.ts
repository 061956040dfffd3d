/** False in carol.html, whose build then leaves out what needs an aggregator. */
declare const HAS_AGGREGATOR: boolean;
