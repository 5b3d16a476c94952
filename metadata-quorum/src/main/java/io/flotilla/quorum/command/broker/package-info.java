/**
 * Commands that brokers and their failures trigger, one per file: registration, fencing, shutdown, ISR changes and
 * producer ids. Knows nothing of administrative requests.
 */
@NullMarked
package io.flotilla.quorum.command.broker;

import org.jspecify.annotations.NullMarked;
