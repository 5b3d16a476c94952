/**
 * The server process: threads, listeners and roles, built in dependency order and closed in reverse. Contains no
 * protocol logic.
 */
@NullMarked
package io.flotilla.server;

import org.jspecify.annotations.NullMarked;
