/**
 * Runs a node as a voter of the metadata quorum: discovery, startup checks, rejoining and recovery. Knows nothing of
 * the broker role.
 */
@NullMarked
package io.flotilla.server.controller;

import org.jspecify.annotations.NullMarked;
