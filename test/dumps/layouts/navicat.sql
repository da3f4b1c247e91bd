/*
 Navicat Premium Data Transfer

 Source Server         : Ann's server
 Source Server Type    : MySQL
 Source Schema         : navicat_layout
 File Encoding         : 65001
*/

SET NAMES utf8mb4;
SET FOREIGN_KEY_CHECKS = 0;

-- ----------------------------
-- Table structure for notes
-- ----------------------------
DROP TABLE IF EXISTS `notes`;
CREATE TABLE `notes`  (
  `id` int NOT NULL AUTO_INCREMENT,
  `body` text CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci NULL,
  `day` date NULL DEFAULT NULL,
  PRIMARY KEY (`id`) USING BTREE
) ENGINE = MyISAM AUTO_INCREMENT = 2 CHARACTER SET = utf8mb4 COLLATE = utf8mb4_general_ci COMMENT = 'Ann\'s notes' ROW_FORMAT = Fixed;

-- ----------------------------
-- Records of notes
-- ----------------------------
BEGIN;
INSERT INTO `notes` VALUES (0, 'Unknown collation utf8mb4_uca1400_ai_ci', '0000-00-00');
INSERT INTO `notes` VALUES (1, 'it\'s zwölf 🐬;\r\n) ENGINE=MyISAM;\nUSE `mysql`;', '2026-01-02');
COMMIT;

-- ----------------------------
-- Function structure for doubled
-- ----------------------------
DROP FUNCTION IF EXISTS `doubled`;
delimiter ;;
CREATE DEFINER=`root`@`%` FUNCTION `doubled`(n INT) RETURNS int
  DETERMINISTIC
BEGIN
  RETURN n * 2;
END
;;
delimiter ;

-- ----------------------------
-- View structure for numbers
-- ----------------------------
DROP VIEW IF EXISTS `numbers`;
CREATE ALGORITHM = UNDEFINED DEFINER = `root`@`%` SQL SECURITY DEFINER VIEW `numbers` AS select `doubled`(`notes`.`id`) AS `n` from `notes`;

SET FOREIGN_KEY_CHECKS = 1;
