/**
 * A node's metrics as JMX beans, with Kafka's names, attributes and units. It knows a node's components, but not how
 * they are wired.
 */
@NullMarked
package io.flotilla.server.jmx;

import org.jspecify.annotations.NullMarked;
