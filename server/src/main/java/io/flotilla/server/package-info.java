/**
 * The server process: a node with its roles, built in dependency order and closed in reverse. Contains no protocol
 * logic. The Logback components are here because users' Logback files name them.
 */
@NullMarked
package io.flotilla.server;

import org.jspecify.annotations.NullMarked;
