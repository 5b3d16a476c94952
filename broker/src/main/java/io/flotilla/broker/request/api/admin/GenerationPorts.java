package io.flotilla.broker.request.api.admin;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.CheckpointPin;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * What admin requests read from the object store. Thread-safe; nothing blocks.
 *
 * @param requireUnused fails if another cluster uses the given generations
 * @param blockingPins lists the pins that stop the cluster from deleting its earlier generations
 */
public record GenerationPorts(
        Function<List<String>, CompletableFuture<?>> requireUnused,
        Function<MetadataImage, CompletableFuture<List<CheckpointPin>>> blockingPins) {}
