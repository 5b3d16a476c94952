/** Tests of Kafka's protocol against nodes in the test's JVM, and the scripts that also run against Apache Kafka. */
@NullMarked
package io.flotilla.conformance;

import org.jspecify.annotations.NullMarked;
