package io.flotilla.broker.membership.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicNameCacheTest {
    @Test
    void onlyTheMostRecentlyDeletedTopicsKeepTheirNames() {
        var names = new TopicNameCache();
        MetadataImage before = MetadataImage.EMPTY;
        int last = TopicNameCache.DELETED_MAX + 1;
        for (int i = 0; i <= last; i++) {
            MetadataImage after = before.withTopics(TopicsImage.EMPTY.with(TopicImage.empty("t" + i, id(i))));
            names.onChange(new MetadataChange(before, after, Optional.empty()));
            before = after;
        }

        assertThat(names.find(id(0))).isEmpty();
        assertThat(names.find(id(1))).contains("t1");
        assertThat(names.find(id(last))).contains("t" + last);
    }

    private static TopicId id(int number) {
        return new TopicId(new UUID(1, number));
    }
}
