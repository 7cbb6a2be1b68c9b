<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.queencell</groupId>
    <artifactId>queen-cell</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>proxy</artifactId>
  <name>Queen Cell: multi-tenant edge</name>

  <properties>
    <main.class>dev.queencell.proxy.ProxyMain</main.class>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>api</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>console</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.httpcomponents.client5</groupId>
      <artifactId>httpclient5</artifactId>
    </dependency>
    <dependency>
      <groupId>org.conscrypt</groupId>
      <artifactId>conscrypt-openjdk-uber</artifactId>
    </dependency>
    <dependency>
      <groupId>com.bucket4j</groupId>
      <artifactId>bucket4j_jdk17-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>dev.queencell</groupId>
          <artifactId>test-support</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>http-auth-aws</artifactId>
          <scope>test</scope>
        </dependency>
        <!-- Both are run as processes by the integration tests. -->
        <dependency>
          <groupId>dev.queencell</groupId>
          <artifactId>state-db</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.queencell</groupId>
          <artifactId>broker</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
