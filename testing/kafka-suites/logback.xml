<!-- Flotilla's nodes. -->
<configuration>
  <appender name="E" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%d{HH:mm:ss.SSS} %p %c{0} %m%n</pattern></encoder>
  </appender>
  <logger name="org.apache.ratis" level="OFF"/>
  <root level="${NODE_LOG_LEVEL:-WARN}"><appender-ref ref="E"/></root>
</configuration>
