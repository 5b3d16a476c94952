package io.flotilla.broker.request.api.share;

import io.flotilla.proto.v1.SharePartitionDescription;

/** How far a share group is behind on one partition. */
public record ShareLag(String group, SharePartitionDescription partition, boolean deadLettersBlocked) {}
