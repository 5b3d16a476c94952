package io.flotilla.broker.request.api.metadata;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.ClusterViews;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Caches serialized {@code Topic} messages, which all watches and descriptions share. Thread-safe. */
final class EncodedTopics {
    private static final int ENTRY_BYTES = 160;
    private static final int PREFIX_BYTES_MAX = 10;

    /** Weak keys compare by identity, and images share the topics that did not change. */
    private final Cache<TopicImage, ByteString> cache;

    EncodedTopics(long bytesMax) {
        this.cache = CacheBuilder.newBuilder()
                .weakKeys()
                .concurrencyLevel(1)
                .maximumWeight(bytesMax)
                .<TopicImage, ByteString>weigher((topic, bytes) -> ENTRY_BYTES + bytes.size())
                .build();
    }

    /** The topic as an element of a repeated field. Appending it to a serialized message adds that element. */
    ByteString asField(int fieldNumber, TopicImage topic) {
        ByteString bytes = cache.getIfPresent(topic);
        if (bytes == null) {
            bytes = ClusterViews.topic(topic).toByteString();
            cache.put(topic, bytes);
        }
        byte[] prefix = new byte[PREFIX_BYTES_MAX];
        CodedOutputStream output = CodedOutputStream.newInstance(prefix);
        try {
            output.writeTag(fieldNumber, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            output.writeUInt32NoTag(bytes.size());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteString.copyFrom(prefix, 0, output.getTotalBytesWritten()).concat(bytes);
    }
}
