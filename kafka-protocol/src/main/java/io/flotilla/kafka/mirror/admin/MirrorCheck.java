package io.flotilla.kafka.mirror.admin;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.proto.v1.CheckMirrorResponse;
import org.apache.kafka.common.config.ConfigResource;

/** Counts what a mirror would copy, and reports the configs that it would skip. */
final class MirrorCheck {
    private MirrorCheck() {}

    static CheckMirrorResponse run(
            SourceCluster source, Mirror.Settings settings, MetadataImage image, boolean authorizerEnabled) {
        Selection selection = Selection.of(settings);
        var findings = new Findings();
        var topics = source.topics(selection::topic);
        source.configs(ConfigResource.Type.TOPIC, topics.keySet())
                .forEach((name, call) -> ConfigMapping.topic(name, source.get(call), image, findings));
        if (settings.copyAcls() && !authorizerEnabled) {
            findings.blocking("ACLs", "this broker enforces none", "set authorizer.class.name");
        }
        return CheckMirrorResponse.newBuilder()
                .setSourceClusterId(source.clusterId())
                .setTopics(topics.size())
                .setPartitions(topics.values().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum())
                .setGroups(source.groups(selection::group).size())
                .addAllFindings(findings.list())
                .setOmittedFindings(findings.omitted())
                .build();
    }
}
