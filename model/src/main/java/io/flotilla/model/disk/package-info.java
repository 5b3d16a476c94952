/**
 * The storage interface of logs. Knows no file system API and no log format; the real implementation is in the broker,
 * and the simulated one in the test-support module.
 */
@NullMarked
package io.flotilla.model.disk;

import org.jspecify.annotations.NullMarked;
