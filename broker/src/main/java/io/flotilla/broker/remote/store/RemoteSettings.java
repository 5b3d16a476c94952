package io.flotilla.broker.remote.store;

/**
 * The settings of tiering and backup.
 *
 * @param objectBytes the size at which a leader uploads a range, without waiting for local retention
 * @param taskIntervalMs how often a leader looks for records to upload or expire
 * @param sweepIntervalMs how often the store is listed, to find orphans
 * @param cacheBytes the disk space for downloaded chunks
 * @param backupIntervalMs the time between checkpoints; 0 takes none
 * @param backupRetentionMs how long a checkpoint is kept, unless it is the newest
 */
public record RemoteSettings(
        int objectBytes,
        long taskIntervalMs,
        long sweepIntervalMs,
        long cacheBytes,
        long backupIntervalMs,
        long backupRetentionMs) {}
